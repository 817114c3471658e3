"""Serves the table `bad` of an SQLite file with Django REST framework's three kinds of paging.

The routes that begin with `bare-` return only the rows, without a total or a link.

Usage: rest_framework_server.py DATABASE PORT
"""

import sys

import django
from django.conf import settings

settings.configure(
    ALLOWED_HOSTS=["127.0.0.1"],
    DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": sys.argv[1]}},
    REST_FRAMEWORK={
        "DEFAULT_AUTHENTICATION_CLASSES": [],
        "PAGE_SIZE": 1000,
        "UNAUTHENTICATED_USER": None,
    },
    ROOT_URLCONF=__name__,
    SECRET_KEY="test",
)
django.setup()

from django.core.servers.basehttp import run
from django.core.wsgi import get_wsgi_application
from django.db import models
from django.urls import path
from rest_framework import generics, pagination, serializers
from rest_framework.response import Response


class Place(models.Model):
    nr = models.IntegerField(primary_key=True)
    plats = models.TextField()
    kod = models.TextField()
    djup = models.FloatField()

    class Meta:
        app_label = "bad"
        db_table = "bad"


class PlaceSerializer(serializers.ModelSerializer):
    class Meta:
        model = Place
        fields = "__all__"


class Cursors(pagination.CursorPagination):
    ordering = "nr"


class BareNumbers(pagination.PageNumberPagination):
    def get_paginated_response(self, data: object) -> Response:
        return Response(data)


class BareOffsets(pagination.LimitOffsetPagination):
    max_limit = 1000

    def get_paginated_response(self, data: object) -> Response:
        return Response(data)


urlpatterns = [
    path(
        f"{name}/",
        generics.ListAPIView.as_view(
            queryset=Place.objects.order_by("nr"),
            serializer_class=PlaceSerializer,
            pagination_class=paging,
        ),
    )
    for name, paging in [
        ("numbers", pagination.PageNumberPagination),
        ("offsets", pagination.LimitOffsetPagination),
        ("cursors", Cursors),
        ("bare-numbers", BareNumbers),
        ("bare-offsets", BareOffsets),
    ]
]

run("127.0.0.1", int(sys.argv[2]), get_wsgi_application(), threading=True)
