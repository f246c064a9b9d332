# The configuration of the website. build.py prepares the pages.
# It shows the headers and the package pages, which are written to be read. That saves three
# generators of API references.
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
  - Guide:
      - docs/install.md
      - docs/own-transport.md
      - docs/service.md
      - docs/c.md
      - docs/cluster.md
      - docs/keys.md
      - docs/messages.md
      - docs/totals.md
      - docs/adapters.md
      - docs/lifecycle.md
      - docs/recipes.md
      - docs/deploy.md
      - docs/operating.md
      - docs/browsers.md
      - docs/performance.md
  - Languages:
      - docs/reference/operations.md
      - docs/reference/c.md
      - plasmid.h: include/plasmid.h.md
      - plasmid.hpp: include/plasmid.hpp.md
      - Python: python/README.md
      - JavaScript: js/README.md
      - Go: go/README.md
  - Reference:
      - docs/reference/guarantees.md
      - docs/reference/options.md
      - docs/reference/network.md
      - docs/reference/process.md
      - docs/reference/storage.md
      - docs/reference/transports.md
      - docs/reference/command.md
      - docs/reference/agent.md
      - docs/reference/monitoring.md
      - docs/reference/platforms.md
      - docs/reference/glossary.md
      - Security: SECURITY.md
      - Protocol: core/PROTOCOL.md
  - Migration:
      - docs/reference/upgrading.md
      - Changelog: CHANGELOG.md
      - docs/reference/other-systems.md
  - The project:
      - Architecture: ARCHITECTURE.md
      - docs/contributing/decisions.md
      - docs/contributing/glossary.md
      - Contributing: CONTRIBUTING.md
      - docs/contributing/publishing.md
      - Tests: tests/README.md
      - Compatibility tests: tests/compat/README.md
      - The chaos test: tests/chaos/README.md
      - Benchmarks: benches/README.md
