"""The settings of the shop for development."""

SECRET_KEY = "only-for-development"
ALLOWED_HOSTS = ["127.0.0.1"]
INSTALLED_APPS = ["shop"]
ROOT_URLCONF = "shop.urls"
TIME_ZONE = "UTC"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.sqlite3",
        "NAME": "shop.db",
        # SQLite cannot lock a row, so each transaction locks the file.
        "OPTIONS": {"transaction_mode": "IMMEDIATE"},
    }
}
# Without this, Django shows the error behind a 500 only in its debug mode.
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"console": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["console"]},
}
