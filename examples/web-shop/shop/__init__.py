"""A Django shop that shares its stock through Pygmy. docs/recipes/web-shop.md explains it.

It has no login and no payment provider, so run it only on your own machine.
"""
