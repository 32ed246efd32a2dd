import { recoverEmbedded, restoreEmbeddedAt } from '@coracle/embedded'

const { DATA: location, ARCHIVE: from, TIMELINE: timeline } = process.env
const { KEY_FILE: keyFile } = process.env
const [action, point, ...extra] = process.argv.slice(2)
if (!location) throw new Error('DATA is not set')

if (action === 'recover' && point === undefined) {
  await recoverEmbedded({ location })
} else if (action === 'restore' && extra.length === 0) {
  if (!from) throw new Error('ARCHIVE is not set')
  const revision = point && /^\d+$/.test(point) ? Number(point) : undefined
  const isTime = point !== undefined && revision === undefined
  const at = isTime ? new Date(point) : undefined
  const options = { from, keyFile, location, timeline, at, revision }
  const { moment, warnings } = await restoreEmbeddedAt(options)
  console.log('restored revision', moment.revision, 'of', moment.time)
  for (const warning of warnings) console.error(`WARNING: ${warning}`)
} else {
  throw new Error('usage: node rescue.mts recover | restore [TIME | REVISION]')
}
