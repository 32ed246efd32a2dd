/** The API reference: a page for each entry point, from its types and docstrings. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { Application, Converter } from 'typedoc'
import { libraries, publicExports } from '../../../tooling/tasks/libraries.js'
import { ROOT, SITE } from './routes.js'

/** These repeat the .proto files, which document them better. */
const GENERATED = new Set(['etcd-api/protocol', 'etcd-protocol/wire'])

/** In the order of the manual. */
const CORE = [
  'raft-core',
  'storage-memory',
  'storage-level',
  'transport-tcp',
  'transport-grpc',
  'kv-state-machine',
]
const LIBRARIES = ['tables', 'embedded', 'coordination', 'etcd-client', 'replica']

const ENTRY_POINTS = libraries(ROOT)
  .flatMap(({ folder, manifest }) =>
    publicExports({ folder, manifest }, ROOT).map(([path, conditions]) => ({
      name: posix.join(posix.basename(manifest.name), path),
      description: path === '.' ? manifest.description : null,
      file: join(ROOT, folder, conditions['@coracle/source']),
    })),
  )
  .filter(({ name }) => !GENERATED.has(name))

export async function writeApi() {
  const typedoc = await Application.bootstrapWithPlugins({
    name: 'API',
    entryPoints: ENTRY_POINTS.map(({ file }) => file.replaceAll('\\', '/')),
    tsconfig: join(SITE, '.vitepress/tsconfig.api.json'),
    out: join(SITE, 'api'),
    plugin: ['typedoc-plugin-markdown'],
    logLevel: 'Error',
    // `pnpm check` does that.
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
    // VitePress numbers equal headings in another way.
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

/** TypeDoc's index goes by the alphabet. The sidebar is made from the result, too. */
function groupIndex(index) {
  const items = index.split('\n')
  const formatItem = ({ name, description }) => {
    const item = items.find((each) => each.startsWith(`- [${name}](`))
    if (item === undefined) throw new Error(`TypeDoc's index lacks ${name}`)
    return description === null ? item : `${item}: ${description}`
  }
  const [core, built] = [CORE, LIBRARIES].map((packages) =>
    packages.flatMap((each) => ENTRY_POINTS.filter(({ name }) => name.split('/')[0] === each)),
  )
  const others = ENTRY_POINTS.filter((each) => !core.includes(each) && !built.includes(each))
  return `# API

The [package guide](../start/choosing.md) explains which packages to use. All names begin with \`@coracle/\`.

## Core packages

${core.map(formatItem).join('\n')}

## Libraries

${built.map(formatItem).join('\n')}

## Other packages

${others.map(formatItem).join('\n')}
`
}

/** TypeDoc drops the tag of `export { name as oldName }`, so a second name counts as deprecated. */
function isDeprecated(reflection) {
  const target = reflection.isReference() ? reflection.tryGetTargetReflection() : reflection
  return reflection.isDeprecated() || reflection.name !== target?.name
}
