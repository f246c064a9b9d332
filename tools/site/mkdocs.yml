# The configuration of the website. build.py prepares the pages.
site_name: plasmid
site_description: Share small, fast-changing state between all processes of a fleet, without a server
docs_dir: pages
use_directory_urls: false # so that the links also work without a web server
extra_css: [style.css]

theme:
  font: false # so that the pages load nothing from other hosts
  features: [content.code.copy, content.tabs.link, navigation.footer, navigation.sections]
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }

markdown_extensions:
  - tables
  - toc: { permalink: true }
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tabbed: { alternate_style: true }

nav:
  - Overview: README.md
  - Start:
      - docs/install.md
      - docs/cluster.md
      - docs/lifecycle.md
      - docs/keys.md
      - docs/live.md
  - Languages:
      - docs/c.md
      - Python: python/README.md
      - JavaScript: js/README.md
      - Go: go/README.md
  - Use:
      - docs/storage.md
      - docs/own-transport.md
      - docs/flow-control.md
      - docs/browsers.md
      - docs/recipes.md
  - Run:
      - docs/deploy.md
      - docs/operating.md
      - docs/command.md
      - docs/agent.md
      - docs/upgrading.md
      - Security: SECURITY.md
  - Reference:
      - docs/options.md
      - docs/performance.md
      - plasmid.h: include/plasmid.h.md
      - plasmid.hpp: include/plasmid.hpp.md
      - Protocol: core/PROTOCOL.md
  - The project:
      - Architecture: ARCHITECTURE.md
      - Contributing: CONTRIBUTING.md
      - Tests: tests/README.md
      - Compatibility tests: tests/compat/README.md
      - The chaos test: tests/chaos/README.md
      - Changelog: CHANGELOG.md
  - Appendices:
      - docs/first-release.md
      - docs/decisions.md
      - Benchmarks: benches/README.md
