/**
 * Compares this node's settings with those of its peers, for findings. Two nodes exchange them when the later one starts,
 * and when they can reach each other again.
 */
import { type Log, type NodeId, ok } from '@warren/kernel'
import type { MetadataAccess } from '../interfaces/metadata-access.ts'
import type { Unsubscribe } from '../interfaces/subscription.ts'
import { answerPeers, askPeer, jsonObject, type RequestType } from '../protocol/request-type.ts'

type Settings = Readonly<Record<string, string>>

export interface SettingDifference {
  readonly setting: string
  /** By node name. */
  readonly values: Readonly<Record<string, string>>
}

const PAYLOAD = jsonObject<Settings>((settings) => Object.values(settings).every((value) => typeof value === 'string'))
const SETTINGS: RequestType<Settings, Settings> = {
  name: 'cluster.settings',
  question: PAYLOAD,
  answer: PAYLOAD,
  timeoutMs: 10_000,
}

export class SettingsComparison {
  readonly stop: Unsubscribe
  readonly #cluster: MetadataAccess
  readonly #own: Settings
  readonly #log: Log
  /** Of this node and the reachable ones. */
  readonly #byNode = new Map<NodeId, Settings>()

  constructor(cluster: MetadataAccess, self: NodeId, own: Settings, log: Log) {
    this.#cluster = cluster
    this.#own = own
    this.#log = log
    this.#byNode.set(self, own)
    answerPeers(cluster, SETTINGS, (settings, respond, from) => {
      this.#record(from, settings)
      respond(ok(own))
    })
    this.stop = cluster.onReachable((node, isReachable) => {
      if (isReachable) this.#exchange(node)
      else this.#byNode.delete(node)
    })
    for (const { id } of cluster.current.allMembers()) if (id !== self) this.#exchange(id)
  }

  /** The first node of a node group stands for the others, which have its configuration. */
  differences(): readonly SettingDifference[] {
    const members = [...this.#cluster.current.allMembers()].filter(({ firstNode }) => firstNode === undefined)
    return Object.keys(this.#own).flatMap((setting) => {
      const known = members.flatMap(({ id, name }) => {
        const value = this.#byNode.get(id)?.[setting]
        return value === undefined ? [] : [[name, value] as const]
      })
      return new Set(known.map(([, value]) => value)).size > 1 ? { setting, values: Object.fromEntries(known) } : []
    })
  }

  #exchange(node: NodeId): void {
    askPeer(this.#cluster, node, SETTINGS, this.#own, (answer) => {
      if (answer.ok) this.#record(node, answer.value)
    })
  }

  #record(node: NodeId, other: Settings): void {
    const settings = Object.entries(this.#own).flatMap(([key, value]) => ((other[key] ?? value) === value ? [] : key))
    if (settings.length > 0 && !this.#byNode.has(node))
      this.#log.info('settings differ from those of another node', {
        node: this.#cluster.current.member(node)?.name,
        settings,
      })
    this.#byNode.set(node, other)
  }
}
