"""The routes of the shop."""

from django.urls import path

from . import views

urlpatterns = [
    path("", views.listing),
    path("orders", views.create_order),
    path("orders/<int:number>/checkout", views.checkout),
    path("orders/<int:number>/<state>", views.change_state),
]
