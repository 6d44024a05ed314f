"""The releases that variables name, each as a folder or a zip. They are only read."""

import os
import shutil
import tempfile
import zipfile
from pathlib import Path


def is_named(variable):
    return bool(os.environ.get(variable))


def unpack(variable, destination):
    """Copies a release into a new folder. A zip has the release in its only folder."""
    source = Path(os.environ[variable])
    if source.is_dir():
        shutil.copytree(source, destination)
        return
    with (
        tempfile.TemporaryDirectory(dir=destination.parent) as scratch,
        zipfile.ZipFile(source) as archive,
    ):
        archive.extractall(scratch)
        (folder,) = Path(scratch).iterdir()
        folder.rename(destination)
