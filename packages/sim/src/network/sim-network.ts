/** Which messages arrive, and when. Directions are cut singly; conditions (delay, loss, repeats) hold for all links. */
import type { World } from '../world/world.ts'

type NetworkConditions = {
  readonly delayMsMin: number
  readonly delayMsMax: number
  /** The share of messages that take ten times as long. */
  readonly slowChance: number
  readonly lossChance: number
  readonly repeatChance: number
}

export const HEALTHY_NETWORK: NetworkConditions = {
  delayMsMin: 0.2,
  delayMsMax: 2,
  slowChance: 0,
  lossChance: 0,
  repeatChance: 0,
}

/** The link between one machine and all others. */
interface SlowLink {
  readonly processes: readonly string[]
  /** One way. */
  readonly delayMs: number
  /** For each direction of each data lane. */
  readonly bytesPerMs: number
}

export class SimNetwork {
  conditions: NetworkConditions = HEALTHY_NETWORK
  /** The one-way delay that a message between two sites takes in addition. */
  siteDelayMs = 0
  slowLink: SlowLink | undefined = undefined
  /** By process. A process without an entry is in the site that has no name. */
  readonly sites = new Map<string, string>()
  readonly #world: World
  /** `from>to` for each direction that is cut. */
  readonly #cut = new Set<string>()
  /** `from>to` for each direction in which a firewall resets connections and refuses new ones. */
  readonly #refusing = new Set<string>()
  /** By `from>to`. */
  readonly #congestionMs = new Map<string, number>()

  constructor(world: World) {
    this.#world = world
  }

  /** Whether any link is cut or refuses connections. */
  get hasFaults(): boolean {
    return this.#cut.size + this.#refusing.size > 0
  }

  /** As `hasFaults`, for the links from and to one process. */
  hasFaultAt(process: string): boolean {
    return this.hasFaults && [...this.#cut, ...this.#refusing].some((link) => link.split('>').includes(process))
  }

  cut(from: string, to: string): void {
    this.#cut.add(`${from}>${to}`)
  }

  heal(from: string, to: string): void {
    this.#cut.delete(`${from}>${to}`)
  }

  healAll(): void {
    this.#cut.clear()
    this.#refusing.clear()
  }

  setRefusing(from: string, to: string, isRefusing: boolean): void {
    if (isRefusing) this.#refusing.add(`${from}>${to}`)
    else this.#refusing.delete(`${from}>${to}`)
  }

  isRefusing(from: string, to: string): boolean {
    return this.#refusing.size > 0 && this.#refusing.has(`${from}>${to}`)
  }

  isCut(from: string, to: string): boolean {
    return this.#cut.size > 0 && this.#cut.has(`${from}>${to}`)
  }

  /** A datagram: may be lost, repeated or overtaken. */
  sendDatagram(from: string, to: string, deliver: () => void): void {
    if (this.isCut(from, to)) return
    const { lossChance, repeatChance } = this.conditions
    if (this.#world.chance(lossChance)) return
    this.#world.schedule(this.delayMs(), deliver)
    if (this.#world.chance(repeatChance)) this.#world.schedule(this.delayMs() * 3, deliver)
  }

  /** The additional delay of every message between these processes. */
  distanceMs(from: string, to: string | undefined): number {
    if (to === undefined) return 0
    const linkMs = this.#slowLinkBetween(from, to)?.delayMs ?? 0
    if (this.sites.get(from) === this.sites.get(to)) return linkMs
    return linkMs + this.siteDelayMs + (this.#congestionMs.get(`${from}>${to}`) ?? 0)
  }

  /** The time for which a batch occupies its data lane. */
  transmissionMs(from: string, to: string, bytes: number): number {
    return bytes / (this.#slowLinkBetween(from, to)?.bytesPerMs ?? Number.POSITIVE_INFINITY)
  }

  #slowLinkBetween(from: string, to: string): SlowLink | undefined {
    const link = this.slowLink
    return link?.processes.includes(from) === link?.processes.includes(to) ? undefined : link
  }

  /** Adds a delay to one direction between two processes of different sites. */
  setCongestion(from: string, to: string, delayMs: number): void {
    this.#congestionMs.set(`${from}>${to}`, delayMs)
  }

  /** How long one message takes now within a site. */
  delayMs(): number {
    const { delayMsMin, delayMsMax, slowChance } = this.conditions
    const delayMs = this.#world.between(delayMsMin, delayMsMax)
    return this.#world.chance(slowChance) ? delayMs * 10 : delayMs
  }
}
