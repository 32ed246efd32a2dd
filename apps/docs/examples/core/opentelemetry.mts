import { startKvStore } from '@coracle/kv-state-machine'
import { memoryStorage } from '@coracle/storage-memory'
import * as sdk from '@opentelemetry/sdk-metrics'

const kv = await startKvStore({ storage: memoryStorage() })
await kv.put('greeting', 'hello')

const { CUMULATIVE } = sdk.AggregationTemporality
const exporter = new sdk.InMemoryMetricExporter(CUMULATIVE) // or OTLP
const readers = [new sdk.PeriodicExportingMetricReader({ exporter })]
const provider = new sdk.MeterProvider({ readers })
const meter = provider.getMeter('coracle')

const instruments = new Map()
for (const { name, type, help: description } of kv.metrics()) {
  const suffixes = type === 'histogram' ? ['_bucket', '_sum', '_count'] : ['']
  for (const suffix of suffixes) {
    const instrument =
      type === 'gauge'
        ? meter.createObservableGauge(name, { description })
        : meter.createObservableCounter(name + suffix, { description })
    instruments.set(name + suffix, instrument)
  }
}
meter.addBatchObservableCallback(
  (result) => {
    for (const { name, samples } of kv.metrics())
      for (const { suffix = '', value, labels } of samples)
        result.observe(instruments.get(name + suffix), value, labels)
  },
  [...instruments.values()],
)

await provider.forceFlush()
const { metrics } = exporter.getMetrics()[0]!.scopeMetrics[0]!
const keys = metrics.find((each) => each.descriptor.name === 'coracle_kv_keys')
console.log(keys?.dataPoints[0]?.value) // 1
await Promise.all([provider.shutdown(), kv.close()])
