# A project of its own: `pnpm docs:dev` and `pnpm docs:build` install it when they first run.
pmOnFail: ignore
nodeVersion: 20.19.0
engineStrict: true
allowBuilds:
  esbuild: false
