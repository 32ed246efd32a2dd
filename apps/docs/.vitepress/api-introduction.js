/** Begins each page of the API reference with its import path, its guide and its methods. */
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { MANUAL, ROOT } from './routes.js'

/** The guide of each API page. Unlisted pages link to their package's README. */
const GUIDES = {
  'raft-core/tuning-a-node': 'core/options.md',
  'raft-core/changing-the-membership': 'core/membership.md',
  'raft-core/monitoring-a-node': 'core/metrics.md',
  'raft-core/handling-errors': 'reference/errors.md',
  'raft-core/recovering-and-importing-data': 'core/backups.md',
  'raft-core/writing-a-state-machine': 'core/state-machine.md',
  'raft-core/writing-a-durable-state-machine': 'core/state-machine.md',
  'raft-core/writing-a-storage-adapter': 'core/storage.md',
  'raft-core/writing-a-transport': 'core/transport.md',
  'raft-core/transport': 'core/transport.md',
  'raft-core/wrapping-a-layer': 'core/wrapping-layers.md',
  'raft-core/protocol': 'design/protocol.md',
  'raft-core/groups': 'groups/group-host.md',
  'storage-level/storing-many-groups': 'groups/group-host.md',
  'kv-state-machine/using-the-state-machine-directly': 'core/kv-state-machine.md',
  'kv-state-machine/encoding-and-validating-commands': 'core/kv-state-machine.md',
  'kv-state-machine/users-and-roles': 'core/kv-state-machine.md',
  tables: 'libraries/tables.md',
}

export function addIntroduction(markdown, page) {
  const { anchored, methods } = anchorMethods(markdown)
  const items = [...methods].map(([owner, links]) => `- **${owner}**: ${links.join(', ')}`)
  const introduction = [
    `# ${page.task ?? page.entry.name}`,
    `Import these names from \`@coracle/${page.entry.name}\`. Guide: ${formatGuide(page)}.`,
    ...(items.length === 0 ? [] : ['## Methods', items.join('\n')]),
  ]
  return anchored.replace(/^# .*/m, introduction.join('\n\n'))
}

function formatGuide({ route, library }) {
  const path = route in GUIDES ? MANUAL + GUIDES[route] : `packages/${library}/README.md`
  const [, title] = /^# (.*)/m.exec(readFileSync(join(ROOT, path), 'utf8'))
  return `[${title}](${posix.relative(posix.dirname(`${MANUAL}api/${route}`), path)})`
}

/**
 * Returns the page with an anchor for each method, and the links to them by class or interface.
 * TypeDoc omits the anchors of some inherited methods.
 */
function anchorMethods(markdown) {
  const methods = new Map()
  let owner
  const anchored = markdown.replaceAll(
    /^### (.+)|^##### ([\w.]+)\(\).*/gm,
    (heading, type, name) => {
      owner = type ?? owner
      if (name === undefined) return heading
      const anchor = `${owner}-${name.replace('.', '-')}`
      methods.set(owner, [...(methods.get(owner) ?? []), `[${name}](#${anchor})`])
      return `<a id="${anchor}"></a>\n\n${heading}`
    },
  )
  return { anchored, methods }
}
