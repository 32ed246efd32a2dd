/** The API reference: a page for each entry point, from its types and docstrings. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { Application, Converter } from 'typedoc'
import { libraries, publicExports } from '../../../tooling/tasks/libraries.js'
import { ROOT, SITE } from './routes.js'

const OMITTED = new Set([
  // Generated code that the .proto files already document.
  'etcd-api/protocol',
  'etcd-protocol/wire',
  // Released, but meant for the upper layers, and `cluster` documents the same exports.
  'raft-core/log',
])

/** The packages in each section of the manual. Unlisted packages appear under Internals. */
const SECTIONS = {
  'Raft libraries': [
    'raft-core',
    'storage-',
    'transport-',
    'kv-state-machine',
    'cluster',
    'replica',
  ],
  'Key-value server': ['etcd-client', 'coordination', 'backup', 'etcd-api'],
  'Tables and embedded': ['tables', 'embedded'],
}

const ENTRY_POINTS = libraries(ROOT)
  .flatMap(({ folder, manifest }) =>
    publicExports({ folder, manifest }, ROOT).map(([path, conditions]) => ({
      name: posix.join(posix.basename(manifest.name), path),
      description: path === '.' ? manifest.description : null,
      file: join(ROOT, folder, conditions['@coracle/source']),
    })),
  )
  .filter(({ name }) => !OMITTED.has(name))

export async function writeApi() {
  const typedoc = await Application.bootstrapWithPlugins({
    name: 'API',
    entryPoints: ENTRY_POINTS.map(({ file }) => file.replaceAll('\\', '/')),
    tsconfig: join(SITE, '.vitepress/tsconfig.api.json'),
    out: join(SITE, 'api'),
    plugin: ['typedoc-plugin-markdown'],
    logLevel: 'Error',
    // `pnpm typecheck` reports type errors.
    skipErrorChecking: true,
    excludeExternals: true,
    excludeInternal: true,
    disableSources: true,
    readme: 'none',
    router: 'module',
    entryFileName: 'index',
    groupOrder: ['Functions', 'Classes', 'Interfaces', '*'],
    hideBreadcrumbs: true,
    hidePageHeader: true,
    useCodeBlocks: true,
    expandParameters: true,
    // VitePress and TypeDoc generate different anchors for duplicate headings.
    useHTMLAnchors: true,
    anchorPrefix: 'api-',
    sanitizeComments: true,
    parametersFormat: 'table',
    interfacePropertiesFormat: 'table',
    classPropertiesFormat: 'table',
    typeDeclarationFormat: 'table',
    tableColumnSettings: { hideModifiers: true, hideInherited: true, hideOverrides: true },
  })
  typedoc.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const [place, module] of project.children.entries()) module.name = ENTRY_POINTS[place].name
    for (const each of Object.values(project.reflections).filter(isDeprecated))
      project.removeReflection(each)
  })
  const project = await typedoc.convert()
  if (project !== undefined) await typedoc.generateOutputs(project)
  if (typedoc.logger.hasErrors()) throw new Error('TypeDoc failed: see its messages above')
  const index = join(SITE, 'api/index.md')
  writeFileSync(index, groupIndex(readFileSync(index, 'utf8')))
}

/** Regroups TypeDoc's alphabetical index by audience. The sidebar uses the same groups. */
function groupIndex(index) {
  const items = index.split('\n')
  const formatItem = ({ name, description }) => {
    const item = items.find((each) => each.startsWith(`- [${name}](`))
    if (item === undefined) throw new Error(`TypeDoc's index lacks ${name}`)
    return description === null ? item : `${item}: ${description}`
  }
  const listed = Object.entries(SECTIONS).map(([title, prefixes]) => ({
    title,
    entries: prefixes.flatMap((prefix) =>
      ENTRY_POINTS.filter(({ name }) => name.startsWith(prefix)),
    ),
  }))
  const others = ENTRY_POINTS.filter(
    (each) => !listed.some(({ entries }) => entries.includes(each)),
  )
  const sections = [...listed, { title: 'Internals', entries: others }].map(
    ({ title, entries }) => `## ${title}\n\n${entries.map(formatItem).join('\n')}`,
  )
  return `# API

The [package guide](../start/choosing.md) explains which packages to use. All names begin with \`@coracle/\`.

${sections.join('\n\n')}
`
}

/** TypeDoc drops tags on `export { name as oldName }`, so every alias is treated as deprecated. */
function isDeprecated(reflection) {
  const target = reflection.isReference() ? reflection.tryGetTargetReflection() : reflection
  return reflection.isDeprecated() || reflection.name !== target?.name
}
