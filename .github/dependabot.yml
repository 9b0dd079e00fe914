# The lock files below test/ are not updated: they fix the versions with which compatibility was measured.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # A compromised version is usually withdrawn within days. Security updates do not wait.
    cooldown:
      default-days: 7
    groups:
      shipped:
        dependency-type: production
        update-types: [minor, patch]
      tools:
        dependency-type: development
        update-types: [minor, patch]
    # A new major version of Node.js also changes the launcher, the image and the workflows.
    ignore:
      - dependency-name: node-linux-*
        update-types: [version-update:semver-major]
      - dependency-name: node-bin-*
        update-types: [version-update:semver-major]
      - dependency-name: '@types/node'
        update-types: [version-update:semver-major]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']
