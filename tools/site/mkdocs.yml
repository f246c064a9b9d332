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
      - docs/README.md
      - docs/playground.md
      - docs/install.md
      - docs/one-machine.md
      - docs/across-machines.md
      - docs/kubernetes.md
      - docs/prefork-servers.md
  - Use:
      - docs/keys.md
      - docs/changes.md
      - docs/durable-hosts.md
      - docs/secrets.md
      - docs/tabs.md
      - docs/browser.md
      - docs/recipes.md
      - docs/testing.md
      - docs/options.md
      - docs/limits.md
      - docs/own-transport.md
      - docs/embedding.md
  - Run:
      - docs/command.md
      - docs/agent.md
      - docs/monitoring.md
      - docs/operating.md
      - docs/platforms.md
      - docs/performance.md
      - docs/upgrading.md
  - Coming from:
      - memberlist or Serf: docs/from-memberlist.md
      - Redis: docs/from-redis.md
      - The npm package: docs/from-npm.md
  - Reference:
      - Python: python/README.md
      - JavaScript: js/README.md
      - Go: go/README.md
      - C: include/plasmid.h.md
      - C++: include/plasmid.hpp.md
      - docs/glossary.md
      - Protocol: core/PROTOCOL.md
      - Security: SECURITY.md
  - The project:
      - Architecture: ARCHITECTURE.md
      - docs/decisions.md
      - Contributing: CONTRIBUTING.md
      - Tests: tests/README.md
      - Compatibility tests: tests/compat/README.md
      - Benchmarks: benches/README.md
      - Changelog: CHANGELOG.md
