import { useState } from 'preact/hooks'
import type { Key, Load, Size, Usage } from '../api.ts'
import { bytes, counted, number } from '../data/format.ts'
import { useQuery } from '../data/query.ts'
import { hrefOf, route } from '../data/route.ts'
import { Card, Choice, Fact, Heading, Path, Table } from '../parts/layout.tsx'
import { Empty, Grants, Loaded } from '../parts/states.tsx'
import { type Tile, Treemap } from './treemap.tsx'

type Measure = 'Bytes' | 'Keys'

const SERIES_COLORS = 6

export function UsageView() {
  const { prefix = '' } = route.value
  const [mayReadValues, setMayReadValues] = useState(false)
  const [measure, setMeasure] = useState<Measure>('Bytes')
  const grants = <Grants hrefOfPrefix={(granted) => hrefOf('usage', { prefix: granted })} />
  const unsupported = (
    <Empty icon="usage" title="etcd does not report sizes">
      <p>Sizes can be computed by reading every value, which puts load on a large cluster.</p>
      <button class="primary" onClick={() => setMayReadValues(true)}>
        Read the values
      </button>
    </Empty>
  )
  return (
    <>
      <Heading title="Usage" about="Storage usage by prefix">
        <a class="button" href={hrefOf('keys', { search: prefix })}>
          Browse these keys
        </a>
      </Heading>
      <Loaded
        query={useQuery('usage', { prefix, mayReadValues })}
        denied={grants}
        unsupported={unsupported}
      >
        {(usage) => (
          <>
            <Totals {...usage} />
            <Card
              title={
                <Path path={prefix} hrefOf={(parent) => hrefOf('usage', { prefix: parent })} />
              }
              aside={
                <Choice
                  label="Area"
                  options={['Bytes', 'Keys']}
                  value={measure}
                  onChange={setMeasure}
                />
              }
            >
              {usage.children.length > 0 ? (
                <Breakdown usage={usage} measure={measure} />
              ) : (
                <Empty icon="usage" title="Nothing is stored here" />
              )}
            </Card>
          </>
        )}
      </Loaded>
    </>
  )
}

function Totals({ total, hasHistory }: Usage) {
  return (
    <dl class="figures">
      <Fact label="Total" note="without the index">
        {bytes(amountOf(total, 'Bytes'))}
      </Fact>
      <Fact label="Live" note="current keys and values">
        {bytes(total.liveBytes)}
      </Fact>
      <Fact
        label="History"
        note={hasHistory ? 'freed by a compaction' : 'etcd does not report this'}
      >
        {hasHistory ? bytes(total.historyBytes) : '–'}
      </Fact>
      <Fact label="Keys" note={`${bytes(total.liveBytes / (total.keys || 1))} on average`}>
        {number(total.keys)}
      </Fact>
    </dl>
  )
}

function Breakdown({ usage, measure }: { usage: Usage; measure: Measure }) {
  const tiles = tilesOf(usage, measure)
  const total = amountOf(usage.total, measure) || 1
  // Write statistics are optional. They require the root role and are not available on etcd.
  const { data: writers = [] } = useQuery('writers', { prefix: usage.prefix })
  return (
    <>
      <div class="stack padded">
        <Treemap tiles={tiles.filter(({ amount }) => amount > 0)} />
        {usage.hasHistory && measure === 'Bytes' && (
          <p class="legend">
            <span>
              <i class="tinted" />
              Live
            </span>
            <span>
              <i class="hatched" />
              History: earlier versions and deleted keys
            </span>
          </p>
        )}
      </div>
      <Table texts={['Prefix or key']} numbers={['Share', 'Live', 'History', 'Keys']}>
        {tiles.map((tile) => (
          <tr>
            <td class="grows">
              <div class="row spread">
                <span>
                  <i class="swatch" style={{ '--color': tile.color }} />
                  <a class="key" href={tile.href}>
                    {tile.label}
                  </a>
                </span>
                <Writer load={writers.find(({ prefix }) => prefix === tile.key)} />
              </div>
            </td>
            <td class="number">{((100 * tile.amount) / total).toFixed(1)} %</td>
            <td class="number">{bytes(tile.liveBytes)}</td>
            <td class="number">{tile.historyBytes > 0 ? bytes(tile.historyBytes) : '–'}</td>
            <td class="number">{number(tile.keys)}</td>
          </tr>
        ))}
      </Table>
    </>
  )
}

function Writer({ load }: { load: Load | undefined }) {
  if (load === undefined) return null
  return (
    <span class="muted writer" title="In the last 5 minutes">
      {bytes(load.writtenBytes)}/s written, mostly by {load.client || 'other clients'}
    </span>
  )
}

function tilesOf(
  { prefix, children, rest }: Usage,
  measure: Measure,
): (Tile & Size & { key: Key | null })[] {
  const named = children.map(({ key, isPrefix, ...size }, at) => ({
    ...size,
    key: key as Key | null,
    label: key.slice(prefix.lastIndexOf('/') + 1) || key,
    href: isPrefix ? hrefOf('usage', { prefix: key }) : hrefOf('keys', { key }),
    color: `var(--series-${isPrefix ? 1 + (at % SERIES_COLORS) : 1})`,
  }))
  named.sort((a, b) => amountOf(b, measure) - amountOf(a, measure))
  if (rest)
    named.push({
      ...rest,
      key: null,
      label: 'other keys',
      href: hrefOf('keys', { search: prefix }),
      color: 'var(--muted)',
    })
  return named.map((each) => ({
    ...each,
    amount: amountOf(each, measure),
    caption: measure === 'Keys' ? counted(each.keys, 'key') : bytes(amountOf(each, measure)),
    historyShare: measure === 'Bytes' ? each.historyBytes / amountOf(each, 'Bytes') : 0,
  }))
}

function amountOf({ keys, liveBytes, historyBytes }: Size, measure: Measure): number {
  return measure === 'Keys' ? keys : liveBytes + historyBytes
}
