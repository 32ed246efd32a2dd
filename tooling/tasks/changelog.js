/** Formats the entries that `pnpm changeset version` adds to the changelogs. */

export const getReleaseLine = ({ summary }) => `- ${summary.replaceAll(/\n(?=.)/g, '\n  ')}`

/** All packages share one version, so a dependency update needs no entry. */
export const getDependencyReleaseLine = () => ''
