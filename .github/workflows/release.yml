# Releases the version that `pnpm changeset version` has committed: see apps/docs/internals/releases.md.
name: release

on: workflow_dispatch

permissions: {}

concurrency: release

jobs:
  release:
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: write # for the branches, the tag and the release
      id-token: write # for npm's provenance and trusted publishing
    env:
      HAS_NPM_TOKEN: ${{ secrets.NPM_TOKEN != '' }}
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false

      - name: Check that the changesets have become a new version
        run: |
          if compgen -G '.changeset/*.md'; then
            echo '::error::Run "pnpm changeset version" and "pnpm exec node tooling/tasks/promise.js", and commit the result.'
            exit 1
          fi
          version=$(jq -r .version apps/kv-server/package.json)
          if git show-ref --verify --quiet "refs/tags/v$version"; then
            echo "::error::Version $version has been released already."
            exit 1
          fi
          echo "VERSION=$version" >> "$GITHUB_ENV"

      - name: Pack
        run: |
          git config user.name 'github-actions[bot]'
          git config user.email 'github-actions[bot]@users.noreply.github.com'
          # The new commit of each branch follows that of the last release.
          git fetch origin 'refs/heads/release*:refs/heads/release*'
          npx -y pnpm@12 packaging
          npx -y pnpm@12 release
          npx -y pnpm@12 archives
          node tooling/tasks/release-notes.js > "$RUNNER_TEMP/notes.md"

      # For each package, npm 11.5.1 and later try trusted publishing first, and then the token.
      - name: Publish to npm
        if: env.HAS_NPM_TOKEN == 'true' || vars.NPM_TRUSTED_PUBLISHING == 'true'
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          if [ -n "$NPM_TOKEN" ]; then
            registry=$(npm config get registry)
            npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          fi
          for archive in archives/*.tgz; do
            name=$(tar -xOf "$archive" package/package.json | jq -r .name)
            # An earlier run may have published some of the packages before it failed.
            if [ "$(npm view "$name@$VERSION" version)" != "$VERSION" ]; then npm publish "./$archive"; fi
          done

      # This comes last because it creates the tag. Until then, a run that failed can be repeated.
      - name: Push the branches, and create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          git push --atomic origin release 'refs/heads/release-*'
          gh release create "v$VERSION" --target "$GITHUB_SHA" --notes-file "$RUNNER_TEMP/notes.md" \
            archives/coracle-server-*.tgz archives/*.tar.gz*
