# A project of its own: `pnpm mutate` and tasks/unreached.js install it when they first run.
pmOnFail: ignore
nodeVersion: 20.19.0
engineStrict: true
# Stryker's runner loads the workspace's Vitest.
autoInstallPeers: false
