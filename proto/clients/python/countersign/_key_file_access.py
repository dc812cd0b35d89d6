"""Whether a key file is private enough (docs/reference/keys.md#key-files-of-services)."""
import os
from pathlib import Path


def is_private(path: str | os.PathLike[str]) -> bool:
    stat = os.stat(path)
    if os.name == 'nt' or stat.st_mode & 0o077 == 0:
        return True
    if stat.st_uid == 0 and os.getuid() != 0 and stat.st_mode & 0o037 == 0:
        return True
    # The kubelet writes a Secret into a folder whose name begins with two dots, and links `..data` to it.
    folder = next((each for each in Path(path).resolve().parents if each.name.startswith('..')), None)
    return stat.st_mode & 0o022 == 0 and folder is not None and folder.with_name('..data').resolve() == folder
