"""Builds the website in target/docs/site, and fails on a dead link.

The documents are plain Markdown, so that they also read well in the repository. The site consists
of README.md and every file that links lead to from there. This script adapts them in three ways:

* A linked source file becomes a page.
* Adjacent examples become tabs, one for each language.
* The page about browsers gets playground.md, which shows docs/playground in a frame.
"""

import re
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
OUT = ROOT / "target" / "docs"

# The path in a relative link, without its anchor. The extension tells it from code like `f[i](x)`.
LINK = re.compile(r"(?<=\]\()[\w./-]+\.\w+(?=[#) ])")
EXAMPLE = re.compile(r"<!-- \S+ -->\n(```(\w+)\n(?:(?!```).*\n)*```\n)\n?")
ADJACENT_EXAMPLES = re.compile(f"(?:{EXAMPLE.pattern}){{2,}}")
PLAYGROUND_MARK = re.compile(r"To try it, build the website.*")

IMAGES = (".png", ".svg")
TAB_NAMES = {"python": "Python", "js": "JavaScript", "rust": "Rust", "c": "C", "cpp": "C++"}
TAB_NAMES |= {"go": "Go", "java": "Java", "ruby": "Ruby", "lua": "Lua"}
LANGUAGES = {
    ".py": "python",
    ".mjs": "js",
    ".js": "js",
    ".rs": "rust",
    ".rb": "ruby",
    ".h": "c",
    ".cpp": "cpp",
    ".hpp": "cpp",
}


def page_path(path: str) -> str:
    """Return the path that a file has among the pages."""
    return path if path.endswith((".md", *IMAGES)) else f"{path}.md"


def tab(example: re.Match[str]) -> str:
    """Return an example as a tab."""
    return (
        f'=== "{TAB_NAMES.get(example[2], example[2])}"\n\n{textwrap.indent(example[1], "    ")}\n'
    )


def add(file: Path) -> None:
    """Add a file to the pages, and then the files to which it links."""
    name = str(file.relative_to(ROOT))
    page = OUT / "pages" / page_path(name)
    if page.exists():
        return
    page.parent.mkdir(parents=True, exist_ok=True)
    if file.suffix in IMAGES:
        shutil.copy(file, page)
        return
    text = file.read_text()
    links = []
    if file.suffix == ".md":
        links = LINK.findall(text)
        text = LINK.sub(lambda link: page_path(link[0]), text)
        text = ADJACENT_EXAMPLES.sub(lambda examples: EXAMPLE.sub(tab, examples[0]), text)
    else:
        text = f"# {name}\n\n````{LANGUAGES.get(file.suffix, 'text')}\n{text}````\n"
    page.write_text(text)
    for link in links:
        target = (file.parent / link).resolve()
        if not target.is_file():
            sys.exit(f"{name} links to {link}, which is not a file")
        add(target)


def add_playground() -> None:
    """Add the playground to its page, with the browser module if that is built."""
    add(ROOT / "docs" / "browsers.md")
    page = OUT / "pages" / "docs" / "browsers.md"
    text = PLAYGROUND_MARK.sub((HERE / "playground.md").read_text(), page.read_text())
    page.write_text(f"---\nhide: [toc]\n---\n{text}")
    folder, ignore = page.with_name("playground"), shutil.ignore_patterns("tsconfig.json")
    shutil.copytree(ROOT / "docs" / "playground", folder, ignore=ignore, dirs_exist_ok=True)
    module = ROOT / "js" / "dist" / "plasmid.js"
    if module.exists():
        shutil.copy(module, folder)
    else:
        print("SKIPPED: the playground lacks the browser module. Run `make wasm docs` to add it")


if __name__ == "__main__":
    shutil.rmtree(OUT, ignore_errors=True)
    add(ROOT / "README.md")
    add_playground()
    shutil.copy(HERE / "mkdocs.yml", OUT)
    shutil.copy(HERE / "style.css", OUT / "pages")
    # The strict mode also finds links to headings that do not exist.
    sys.exit(subprocess.call([sys.executable, "-m", "zensical", "build", "--strict"], cwd=OUT))
