packages:
  - packages/*
  - apps/*
  - tooling/*
  # These are installed separately, because few contributors need their tools.
  - '!apps/docs'
  - '!tooling/analysis'

# One version of each external dependency for the whole workspace. A comment explains each version that is not the newest.
catalog:
  '@arethetypeswrong/core': 0.18.5
  # Its versions from 2027 on need Node 22.
  '@aws-sdk/client-s3': 3.1194.0
  # The next major version needs Node 22.
  '@changesets/cli': ^2.29.0
  '@exodus/bytes': ^1.16.0
  # Later versions depend on a `cookie` release that needs Node 22.
  '@fastify/cookie': ~11.0.2
  '@fastify/session': ^11.2.2
  '@grpc/grpc-js': ~1.14.7
  '@keyv/etcd': ^2.1.1
  '@microsoft/api-extractor': ^7.61.0
  '@opentelemetry/api': ^1.9.0
  '@opentelemetry/sdk-metrics': ^2.12.0
  '@opentelemetry/sdk-trace-node': ^2.12.0
  '@peculiar/asn1-schema': ^3.1.1
  '@peculiar/asn1-x509': ^3.1.1
  # The next major version needs Node 22.
  '@photostructure/sqlite': ^1.2.1
  '@preact/signals': ^2.12.0
  '@types/cross-spawn': ^6.0.6
  '@types/d3-hierarchy': ^3.1.7
  '@types/damerau-levenshtein': ^1.0.2
  '@types/express': ^5.0.0
  '@types/express-session': ^1.18.0
  # Matches the oldest supported Node version, so that newer APIs do not type-check.
  '@types/node': ^20.19.0
  '@types/pg': ^8.23.1
  '@types/ws': ^8.18.1
  '@types/yauzl': ^3.4.0
  # TypeScript 7 is the compiler; tools that need the compiler's API (tsup) still want TypeScript 6.
  '@typescript/native': npm:typescript@7.1.2
  '@vercel/nft': ^1.11.23
  asn1js: ^4.0.0
  axe-core: ^4.14.1
  bcryptjs: ^3.0.3
  cborg: ^7.0.0
  classic-level: ^3.0.0
  # The next major version needs Node 22.
  commander: ^14.0.3
  croner: ^11.2.0
  cross-spawn: ^7.0.6
  d3-hierarchy: ^3.1.3
  damerau-levenshtein: ^1.0.8
  # The next major version needs Node 22.
  dependency-cruiser: ^17.4.3
  diff: ^10.0.1
  dataloader: ^2.2.3
  dockerfile-ast: ^0.7.1
  esbuild: ^0.28.2
  etcd3: ^1.1.2
  express: ^5.1.0
  express-session: ^1.19.0
  # The next major version needs Node 22.
  fast-check: ^4.10.2
  fastify: ^5.6.0
  jose: ^6.3.1
  # The next major version needs Node 22.
  keyv: ^5.6.0
  # Later versions depend on a `strip-json-comments` release that needs Node 22.
  knip: ~6.55.0
  koffi: ^3.3.6
  oxfmt: ^0.83.0
  oxlint: ^1.100.0
  oxlint-tsgolint: 7.1.2000
  p-map: ^7.0.3
  pg: ^8.23.1
  picocolors: ^1.1.1
  pino: ^10.4.0
  playwright-core: ^1.66.1
  preact: ^11.3.0
  prom-client: ^15.1.3
  protobufjs: ^8.8.1
  protobufjs-cli: ^2.7.1
  publint: ^0.3.25
  tar: ^7.5.24
  tinyqueue: ^3.0.0
  # The next major version needs Node 22.
  tsup: ^8.5.1
  tsx: ^4.23.18
  turbo: ^2.11.14
  typescript: npm:@typescript/typescript6@6.0.2
  uplot: ^1.6.32
  # The next major version needs Node 22.
  vitest: ^4.1.12
  ws: ^8.23.4
  yaml: ^2.9.1
  yauzl: ^3.2.0
  zod: ^4.6.7

overrides:
  # Used by Fastify in demo-shop. Later versions depend on a `cookie` release that needs Node 22.
  light-my-request: ~6.6.0
  # Avoids installing a second copy.
  tsup>esbuild: 'catalog:'

# The root lists only the server's dependencies, because npm installs it from a git URL. Shared
# development tools are dependencies of tooling/tasks, hoisted here for all packages.
publicHoistPattern:
  - '@changesets/cli'
  - '@coracle/tooling-tsup'
  - '@coracle/tooling-vitest'
  - '@types/node'
  - '@typescript/native'
  - 'fast-check'
  - 'knip'
  - 'oxfmt'
  - 'oxlint'
  - 'oxlint-tsgolint'
  - 'tsup'
  - 'turbo'
  - 'typescript'
  - 'vitest'

# Development dependencies count too, because turbo orders tasks by them.
disallowWorkspaceCycles: true
# A mistyped `--filter` must not report success.
failIfNoMatch: true
# Vitest already uses every core, and concurrent test runs would rebuild the server under each other.
workspaceConcurrency: 1

# `npx -y pnpm@12 <script>` on a fresh clone installs by itself.
verifyDepsBeforeRun: install
pmOnFail: ignore
# With shellEmulator, pnpm would exit on Ctrl-C before the script does.
shellEmulator: false

# Reject dependencies that do not support our minimum Node version.
nodeVersion: 20.19.0
engineStrict: true

# None of these needs its install script: prebuilt binaries come inside the packages.
allowBuilds:
  '@photostructure/sqlite': false
  classic-level: false
  esbuild: false
  koffi: false
  protobufjs: false
