#!/usr/bin/env python3
"""Installs the manual as the packages do, and checks its pages, links and anchors: installed_manual.py BUILD_DIR"""
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from documents import CODE, LINK, ROOT, anchors_of

ATTRIBUTE = re.compile(r'\b(?:src|srcset|href)="([^"]+)"')


def check_links(page, manual):
    text = CODE.sub("", page.read_text(encoding="utf-8"))
    for target in LINK.findall(text) + ATTRIBUTE.findall(text):
        if re.match(r"[a-z]+:", target):
            continue
        name, _, anchor = target.partition("#")
        file = (page.parent / name).resolve() if name else page
        if not file.exists() or not file.is_relative_to(manual):
            yield f"the link {target} leads to no file of the manual"
        elif anchor and anchor not in anchors_of(file.read_text(encoding="utf-8")):
            yield f"the link {target} leads to no heading"


def check_page(source, installed, manual):
    """A page could also pass the check of its links by losing them."""
    if not installed.exists():
        yield "it is not installed"
        return
    before, after = (path.read_text(encoding="utf-8") for path in (source, installed))
    to_docs = [target for target in LINK.findall(before)
               if (source.parent / target).resolve().is_relative_to(ROOT / "docs")]
    if len(LINK.findall(after)) < len(to_docs):
        yield "it has lost links to other pages"
    yield from check_links(installed, manual)


def main(build):
    named = re.search(r'MANUAL_DIR "/(.+)/"', (ROOT / "shared/base/manual.h").read_text(encoding="utf-8"))[1]
    pages = {page: page.name for page in ROOT.glob("*.md")}
    pages |= {page: page.relative_to(ROOT / "docs") for page in (ROOT / "docs").rglob("*.md")}
    with tempfile.TemporaryDirectory() as scratch:
        subprocess.run(["cmake", "--install", build, "--prefix", "/usr", "--component", "manual"], check=True,
                       env={**os.environ, "DESTDIR": scratch}, stdout=subprocess.DEVNULL)
        manual = pathlib.Path(scratch, named).resolve()
        errors = [f"{name}: {error}" for page, name in sorted(pages.items())
                  for error in check_page(page, manual / name, manual)]
    print("\n".join(errors) if errors else f"the {len(pages)} installed pages have no broken link")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
