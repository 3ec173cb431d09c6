"""Writes an image, made of files of this machine, to standard output for `ctr images import -`.

  image.py pause|postgres|redis
"""
import glob, hashlib, io, json, os, re, shutil, subprocess, sys, tarfile, tempfile

kind = sys.argv[1]
scratch = tempfile.TemporaryDirectory(dir=".")
root = scratch.name + "/root"


def place(path):
    os.makedirs(os.path.dirname(root + path), exist_ok=True)
    return root + path


def write(path, text, mode=0o644):
    with open(place(path), "w") as file:
        file.write(text)
    os.chmod(root + path, mode)


def libraries(*programs):
    listing = subprocess.run(["ldd", *programs], capture_output=True, text=True).stdout
    for path in set(re.findall(r"(/\S+) \(0x", listing)):
        shutil.copy(path, place(path))


def program(source, path):
    shutil.copy(source, place(path))
    libraries(source)


def busybox():
    program("deb/bin/busybox", "/bin/busybox")
    for name in subprocess.check_output([root + "/bin/busybox", "--list"], text=True).split():
        if name != "busybox":
            os.symlink("busybox", root + "/bin/" + name)


if kind == "pause":  # also serves as a toolbox: sh, wget, nc, nslookup
    busybox()
    name, config = "local.test/pause:1", {"Entrypoint": ["/bin/sleep", "2147483647"], "Env": ["PATH=/bin"], "User": "65535"}
elif kind == "redis":
    busybox()
    for each in ("redis-server", "redis-cli"):
        program(shutil.which(each), "/usr/bin/" + each)
    name, config = "redis:7", {"Cmd": ["redis-server"], "Env": ["PATH=/usr/bin:/bin"]}
elif kind == "postgres":  # has the name that the chart asks for, whatever its version is
    busybox()
    home = sorted(glob.glob("/usr/lib/postgresql/*"))[-1]
    shutil.copytree(home, place(home), ignore=shutil.ignore_patterns("bitcode", "llvmjit*"))
    for folder in ("/usr/share/postgresql", "/usr/share/zoneinfo", "/usr/lib/locale/C.utf8"):
        shutil.copytree(folder, place(folder), ignore_dangling_symlinks=True, symlinks=folder.endswith("zoneinfo"))
    libraries(*glob.glob(root + home + "/bin/*"), *glob.glob(root + home + "/lib/*.so"))
    write("/etc/passwd", "postgres:x:999:999::/tmp:/bin/sh\n")
    write("/start", """#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync -U "$POSTGRES_USER" -A trust -E UTF8 --locale=C.UTF-8
  echo "host all all all trust" >>"$PGDATA/pg_hba.conf"
  echo "CREATE DATABASE $POSTGRES_USER" | postgres --single postgres
fi
exec postgres -c listen_addresses='*' "$@"
""", 0o755)
    name, config = "postgres:16", {"Entrypoint": ["/start"], "Env": [f"PATH={home}/bin:/bin"], "StopSignal": "SIGINT"}

layer = scratch.name + "/layer.tar"
subprocess.run(["tar", "-C", root, "--numeric-owner", "-cf", layer, "."], check=True)
with open(layer, "rb") as file:
    digest = hashlib.file_digest(file, "sha256").hexdigest()
architecture = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]
with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as out:
    out.add(layer, "layer.tar")
    for path, value in {
        "config.json": {"os": "linux", "architecture": architecture, "config": config,
                        "rootfs": {"type": "layers", "diff_ids": ["sha256:" + digest]}},
        "manifest.json": [{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}],
    }.items():
        data = json.dumps(value).encode()
        entry = tarfile.TarInfo(path)
        entry.size = len(data)
        out.addfile(entry, io.BytesIO(data))
