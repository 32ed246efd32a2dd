import { type DiskConditions, HEALTHY_DISK, type Random } from '@coracle/simulator/internal'
import type { Report } from '../report.ts'
import { RecordedWorld } from '../world.ts'
import { type Capabilities, drawCapabilities } from './capabilities.ts'
import { AddressNetwork, type Conditions } from './network.ts'

export interface Settings {
  readonly tickMs: number
  /** The election timeout. The deployment must configure its nodes to match. */
  readonly electionMs: number
  /** Overrides for a reliable network with a mean latency of 1 ms. */
  readonly network?: Conditions
  /** Overrides for a reliable disk with a mean latency of 1 ms. */
  readonly disk?: Partial<DiskConditions>
  /** The message size limit of the runs that have one. Default: 1 MiB. */
  readonly maxMessageBytes?: number
  /** Capabilities that do not vary by seed. */
  readonly capabilities?: Partial<Capabilities>
}

/** Applies a plan's network conditions and disk latency. Every lost message is reported. */
export function toSettings(
  plan: Conditions & { readonly diskMs: number },
  tickMs: number,
  electionMs: number,
): Settings {
  const disk = { meanLatencyMs: plan.diskMs }
  return { tickMs, electionMs, network: { ...plan, notice: 1 }, disk }
}

/** The clock, network and random generator that the hosts of one run share. */
export class HostWorld extends RecordedWorld {
  readonly random: Random
  readonly capabilities: Capabilities
  readonly network: AddressNetwork
  /** The conditions of a new host's disk. */
  readonly disk: DiskConditions

  constructor(random: Random, traceLines: number, settings: Settings) {
    super(traceLines, settings)
    this.random = random
    this.capabilities = {
      ...drawCapabilities(random.derive('capabilities'), settings.maxMessageBytes ?? 2 ** 20),
      ...settings.capabilities,
    }
    for (const [name, value] of Object.entries(this.capabilities))
      this.coverage.add(`capability: ${name} ${value}`)
    this.network = new AddressNetwork(this, random.derive('network'), settings.network ?? {})
    this.disk = { ...HEALTHY_DISK, ...settings.disk }
  }

  override run(work: Promise<unknown>, of: Pick<Report, 'seed' | 'plan'>): Promise<Report> {
    return super.run(work, { ...of, plan: { ...of.plan, capabilities: this.capabilities } })
  }
}
