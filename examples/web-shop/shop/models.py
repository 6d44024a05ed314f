"""The orders of the shop."""

import time
import uuid
from typing import Any

from django.db import models


class Order(models.Model):
    state = models.CharField(max_length=9, default="unpaid")  # or paid, shipped, cancelled
    lines = models.JSONField()  # [{"sku": "LAMP", "quantity": 2}]
    shipped_at = models.DateTimeField(null=True)
    # Begin Pygmy
    key = models.UUIDField(default=uuid.uuid4, unique=True)
    revision = models.BigIntegerField(default=0)
    reported = models.BigIntegerField(default=0)  # the revision that Pygmy has confirmed

    def save(self, *args: Any, **kwargs: Any) -> None:
        self.revision = max(time.time_ns() // 1_000_000, self.revision + 1)
        super().save(*args, **kwargs)

    # End Pygmy
