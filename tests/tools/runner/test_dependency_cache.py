"""Tests tests/tools/cargo-build.sh with two checkouts of a tiny project."""

import os
import shutil
import subprocess

import pytest
from table import REPOSITORY

SCRIPTS = ["tests/tools/cargo-build.sh", "tests/tools/cache-folder.sh"]


def write_files(folder, files):
    for path, text in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)


@pytest.fixture
def check_out(tmp_path, monkeypatch):
    """Makes a checkout whose program prints a word. A local folder stands in for the registry."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    library = {
        "Cargo.toml": '[package]\nname = "library"\nversion = "1.0.0"\nedition = "2024"',
        "src/lib.rs": 'pub fn print(word: &str) { println!("{word}") }',
        ".cargo-checksum.json": '{"files": {}}',
    }
    write_files(tmp_path / "registry/library", library)
    sources = 'source.crates-io.replace-with = "local"\nsource.local.directory = "registry"'
    write_files(tmp_path, {".cargo/config.toml": sources})

    def check_out(word):
        folder = tmp_path / word
        manifest = '[package]\nname = "own"\nedition = "2024"\n[dependencies]\nlibrary = "1"'
        program = f'fn main() {{ library::print("{word}") }}'
        write_files(folder, {"Cargo.toml": manifest, "src/main.rs": program})
        # With such an old file, Cargo would take the output of any other checkout for current.
        os.utime(folder / "src/main.rs", (0, 0))
        (folder / "tests/tools").mkdir(parents=True)
        for file in ["rust-toolchain.toml", *SCRIPTS]:
            shutil.copy(REPOSITORY / file, folder / file)
        subprocess.run(["cargo", "generate-lockfile", "--quiet"], cwd=folder, check=True)
        return folder

    return check_out


def build_and_run(folder):
    """Returns what Cargo has said, and what the program prints."""
    command = [folder / "tests/tools/cargo-build.sh", "--keep", "dev"]
    build = subprocess.run(command, capture_output=True, text=True)
    assert build.returncode == 0, build.stderr
    return build.stderr, subprocess.check_output([folder / "target/debug/own"], text=True).strip()


def test_second_checkout_compiles_only_its_own_code(check_out):
    first_build, _ = build_and_run(check_out("first"))

    second_build, printed = build_and_run(check_out("second"))

    assert "Compiling library" in first_build and "Compiling library" not in second_build
    assert printed == "second"


def test_damaged_archive_is_replaced(check_out, tmp_path):
    build_and_run(check_out("first"))
    os.truncate(tmp_path / "cache/frontdesk/dependencies/dev.tar", 3000)

    second_build, printed = build_and_run(check_out("second"))
    third_build, _ = build_and_run(check_out("third"))

    assert "Compiling library" in second_build and printed == "second"
    assert "Compiling library" not in third_build
