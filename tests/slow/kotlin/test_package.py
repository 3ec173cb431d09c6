"""Installs the Kotlin client from its file of a release, and runs the README's examples.

$PACKAGES may name the files of `make dist`. Otherwise the same script packs the file here.
"""

import os
import re
import shutil
import subprocess
import zipfile
from pathlib import Path

import pytest
from servers import REPOSITORY, run_program

PACKAGE = REPOSITORY / "proto/clients/kotlin"
KOTLIN_VERSION = re.search(r"<kotlin.version>(.*)<", (PACKAGE / "pom.xml").read_text())[1]
DEPENDENCY_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0"
KOTLIN_BUILD = f"""
<build><sourceDirectory>src</sourceDirectory><plugins><plugin>
  <groupId>org.jetbrains.kotlin</groupId><artifactId>kotlin-maven-plugin</artifactId>
  <version>{KOTLIN_VERSION}</version>
</plugin></plugins></build>
"""
PROGUARD = """
<dependencies><dependency>
  <groupId>com.guardsquare</groupId><artifactId>proguard-base</artifactId><version>7.10.0</version>
</dependency></dependencies>
"""


def read_example(language):
    return re.search(rf"```{language}\n(.*?)```", (PACKAGE / "README.md").read_text(), re.S)[1]


def run(*command, cwd):
    subprocess.run(command, cwd=cwd, check=True)


def run_maven(project, *arguments):
    run("mvn", "-q", "-B", "-Dkotlin.compiler.daemon=false", *arguments, cwd=project)


def list_libraries(project, content):
    """Writes a pom with this content, and lets Maven fetch its libraries."""
    name = "<groupId>shop</groupId><artifactId>app</artifactId><version>1</version>"
    pom = f"<project><modelVersion>4.0.0</modelVersion>{name}{content}</project>"
    (project / "pom.xml").write_text(pom)
    run_maven(project, f"{DEPENDENCY_PLUGIN}:build-classpath", "-Dmdep.outputFile=libraries")
    return (project / "libraries").read_text().split(":")


def create_project(folder):
    packages = Path(os.environ.get("PACKAGES", folder)).resolve()
    if "PACKAGES" not in os.environ:
        run("tests/tools/kotlin-client.sh", "--pack", folder, cwd=REPOSITORY)
    run("tar", "-xf", *packages.glob("frontdesk-kotlin-*.tar.gz"), cwd=folder)
    return folder


@pytest.fixture(scope="module")
def maven_app(tmp_path_factory):
    """The class path of the README's first example."""
    project = create_project(tmp_path_factory.mktemp("maven"))
    (project / "src").mkdir()
    (project / "src/Main.kt").write_text(read_example("kotlin"))
    libraries = list_libraries(project, read_example("xml") + KOTLIN_BUILD)
    client = next(Path(jar) for jar in libraries if "frontdesk-client" in jar)
    try:
        packed = next(project.rglob(client.name))
        assert client.read_bytes() == packed.read_bytes(), "Maven took an old copy, so run again"
        run_maven(project, "kotlin:compile")
        yield [str(project / "target/classes"), *libraries]
    finally:
        # Maven would otherwise keep this build of the version for ever.
        shutil.rmtree(client.parent)


@pytest.fixture
def shrunk_app(maven_app, tmp_path):
    """Only the rules that the jars bring along keep anything but `main`, as in an Android build."""
    rules = ["-keep class MainKt { *; }", "-dontoptimize", "-dontnote", "-outjars app/"]
    rules.insert(0, f"-injars {':'.join(f'{jar}(!META-INF/versions/**)' for jar in maven_app)}")
    java_home = Path(shutil.which("javac")).resolve().parents[1]
    # Android has no javax.naming, so the rules must cope without it.
    for module in ["java.base", "java.logging", "java.sql", "jdk.unsupported"]:
        image = java_home / "lib/modules"
        run("jimage", "extract", "--dir=jdk", f"--include=regex:/{module}/.*", image, cwd=tmp_path)
        rules.append(f"-libraryjars jdk/{module}(!module-info.class)")
    for jar in filter(zipfile.is_zipfile, maven_app):
        with zipfile.ZipFile(jar) as archive:
            names = [one for one in archive.namelist() if re.match(r"META-INF/proguard/.", one)]
            rules += [archive.read(name).decode() for name in names]
    (tmp_path / "rules.pro").write_text("\n".join(rules))

    proguard = ":".join(list_libraries(tmp_path, PROGUARD))
    run("java", "-cp", proguard, "proguard.ProGuard", "@rules.pro", cwd=tmp_path)
    return f"{tmp_path / 'app'}:{tmp_path / 'app/*'}"


@pytest.fixture
def gradle_app(tmp_path_factory):
    project = create_project(tmp_path_factory.mktemp("gradle"))
    (project / "src/main/java").mkdir(parents=True)
    (project / "src/main/java/Main.java").write_text(read_example("java"))
    (project / "settings.gradle.kts").write_text('rootProject.name = "app"')
    build = 'plugins { application }\napplication { mainClass = "Main" }\n' + read_example("kts")
    (project / "build.gradle.kts").write_text(build)

    run(
        REPOSITORY / "target/tools/gradle/bin/gradle",
        "-q",
        "--no-daemon",
        "installDist",
        cwd=project,
    )
    return project / "build/install/app/bin/app"


async def assert_example_chats(frontdesk, *command):
    # The JVM writes a warning to stderr, because Protobuf's library uses sun.misc.Unsafe.
    program = run_program(*command, frontdesk.url, frontdesk.site_key, stderr=None)
    async with frontdesk.agent() as alex, program as example:
        assert (await example.stdout.readline()).endswith(b": When are you open?\n")
        await (await anext(alex.chats())).send("From 9 to 5.")
        assert await example.stdout.readline() == b"Alex: From 9 to 5.\n"


async def test_first_example_chats_in_a_new_maven_project(maven_app, frontdesk):
    assert len(read_example("kotlin").splitlines()) <= 15
    await assert_example_chats(frontdesk, "java", "-cp", ":".join(maven_app), "MainKt")


async def test_first_example_chats_after_shrinking_and_renaming(shrunk_app, frontdesk):
    await assert_example_chats(frontdesk, "java", "-cp", shrunk_app, "MainKt")


async def test_java_example_chats_in_a_new_gradle_project(gradle_app, frontdesk):
    await assert_example_chats(frontdesk, gradle_app)


def test_build_fails_for_a_class_that_android_lacks(tmp_path):
    project = tmp_path / "proto/clients/kotlin"
    project.mkdir(parents=True)
    shutil.copy(PACKAGE / "pom.xml", project)
    source = "class Late { Object list = java.util.stream.Stream.of(1).toList(); }"
    (tmp_path / "Late.java").write_text(source)
    run("javac", "-d", tmp_path / "target/kotlin/classes", "Late.java", cwd=tmp_path)

    command = ["mvn", "-q", "-B", "animal-sniffer:check"]
    result = subprocess.run(command, cwd=project, capture_output=True, text=True, check=False)

    assert result.returncode != 0
    assert "Undefined reference: java.util.List java.util.stream.Stream.toList()" in result.stdout
