"""WordPress's own Plugin Check reads the packed plugin."""

import os

import pytest
from shop import SLUG


@pytest.mark.skipif(not os.environ.get("PLUGIN_CHECK"), reason="needs PLUGIN_CHECK")
def test_plugin_check_finds_nothing(new_shop):
    shop = new_shop()
    shop.install_plugin()
    shop.add_plugin("PLUGIN_CHECK", "plugin-check")
    found = shop.wp("plugin", "check", SLUG, "--format=csv", check=False).stdout
    assert "No errors found" in found, found
