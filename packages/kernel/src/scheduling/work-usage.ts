/** Sums the work of a node by vhost and by source, so that an operator can see who keeps the node busy. */
import type { WorkSource } from './work-source.ts'
import { UNITS_PER_MS } from './work-units.ts'

/** The weight that earlier work keeps at each sample. With one sample a second, it halves in about seven seconds. */
const DECAY = 0.9
/** Less recent work than this is forgotten, so that closed and idle connections take no memory. */
const REMEMBERED_UNITS_MIN = UNITS_PER_MS

export class WorkUsage {
  /** The units since the start, by vhost. The empty name has the work that belongs to no vhost. */
  readonly totalByVhost = new Map<string, number>()
  /** The units of about the last ten samples, with more weight on the latest. */
  readonly recentByVhost = new Map<string, number>()
  readonly recentBySource = new Map<WorkSource, number>()
  /** Receives the work of each source as it is collected. */
  onCollected: ((source: WorkSource, units: number) => void) | undefined = undefined
  #unsampled: WorkSource[] = []

  add(source: WorkSource, units: number): void {
    if (source.unsampledUnits === 0) this.#unsampled.push(source)
    source.unsampledUnits += units
  }

  /** Ages the recent work. Call it once a second. A deleted vhost is forgotten once its last work has faded. */
  sample(vhostExists: (vhost: string) => boolean = () => true): void {
    if (this.#unsampled.length === 0 && this.recentByVhost.size === 0) return
    this.collect()
    decay(this.recentBySource)
    decay(this.recentByVhost, (vhost) => {
      if (vhost !== '' && !vhostExists(vhost)) this.totalByVhost.delete(vhost)
    })
  }

  /** Brings the maps up to date. O(sources that have worked since the last call). */
  collect(): void {
    const sources = this.#unsampled
    this.#unsampled = []
    let vhostUnits = 0
    for (let i = 0; i < sources.length; i += 1) {
      const source = sources[i] as WorkSource // i < length.
      const units = source.unsampledUnits
      source.unsampledUnits = 0
      addTo(this.recentBySource, source, units)
      this.onCollected?.(source, units)

      // Consecutive sources usually belong to one vhost.
      vhostUnits += units
      if (sources[i + 1]?.vhost === source.vhost) continue
      addTo(this.totalByVhost, source.vhost, vhostUnits)
      addTo(this.recentByVhost, source.vhost, vhostUnits)
      vhostUnits = 0
    }
  }

  forgetVhost(vhost: string): void {
    this.collect()
    this.totalByVhost.delete(vhost)
  }
}

function addTo<Key>(sums: Map<Key, number>, key: Key, units: number): void {
  sums.set(key, (sums.get(key) ?? 0) + units)
}

function decay<Key>(sums: Map<Key, number>, faded?: (key: Key) => void): void {
  for (const [key, units] of sums) {
    if (units >= REMEMBERED_UNITS_MIN) sums.set(key, units * DECAY)
    else if (sums.delete(key)) faded?.(key)
  }
}
