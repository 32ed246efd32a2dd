import { tracingChannel } from 'node:diagnostics_channel'
import { startEmbedded } from '@coracle/embedded'
import { database, table, type TracedCall } from '@coracle/tables'
import { type Span, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} from '@opentelemetry/sdk-trace-node'

// In a real service, use your existing provider and exporter.
const exporter = new InMemorySpanExporter()
new NodeTracerProvider({
  spanProcessors: [new SimpleSpanProcessor(exporter)],
}).register()

const tracer = trace.getTracer('coracle.tables')
const spans = new WeakMap<TracedCall, Span>()
const channel = tracingChannel('coracle.tables')
channel.start.subscribe((message) => {
  const call = message as TracedCall
  const attributes = {
    'db.system.name': 'coracle',
    'db.namespace': call.database,
  }
  spans.set(
    call,
    tracer.startSpan(call.call, { kind: SpanKind.CLIENT, attributes }),
  )
})
channel.asyncEnd.subscribe((message) => {
  const call = message as TracedCall
  const span = spans.get(call)
  if (span === undefined) return // The call started before we subscribed.
  span.updateName([call.call, ...call.tables].join(' '))
  span.setAttributes({
    'coracle.outcome': call.outcome,
    'coracle.conflicts': call.conflicts,
  })
  if (call.outcome !== 'ok')
    span.setStatus({ code: SpanStatusCode.ERROR, message: String(call.error) })
  span.end()
})

const server = await startEmbedded({ location: './data', log() {} })
const db = database(server.client, {
  prefix: 'shop/',
  tables: { seats: table() },
})
// HTTP instrumentation normally creates the request span.
const book = (buyer: string) =>
  tracer.startActiveSpan(`POST /book/${buyer}`, async (request) => {
    await db.transaction(async ({ seats }) =>
      seats.put('A1', (await seats.get('A1')) ?? { buyer }),
    )
    request.end()
  })
await Promise.all([book('ada'), book('bob')])

const ended = exporter.getFinishedSpans()
const [first, second] = ended.flatMap((span) => {
  const parentId = span.parentSpanContext?.spanId
  const parent = ended.find((each) => each.spanContext().spanId === parentId)
  const conflicts = span.attributes['coracle.conflicts']
  return parent ? `${parent.name} > ${span.name}, conflicts: ${conflicts}` : []
})
console.log(first) // POST /book/ada > transaction seats, conflicts: 0
console.log(second) // POST /book/bob > transaction seats, conflicts: 1

await db.close()
await server.close()
