"""One file for each platform's protocol."""

from importlib import import_module
from pkgutil import iter_modules


def list_platforms():
    modules = [import_module(f"{__name__}.{module.name}") for module in iter_modules(__path__)]
    classes = [one for module in modules for one in vars(module).values() if isinstance(one, type)]
    platforms = (one for one in classes if hasattr(one, "build_request") and hasattr(one, "kind"))
    return list(dict.fromkeys(platforms))
