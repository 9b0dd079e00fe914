/**
 * Holds a node's start until the cluster has enabled the feature flags of the previous release (decision 0120).
 *
 * REQUIRED-1 No start ends while a required flag is disabled. So no queue, client or operator action ever meets the rules
 * of an older release, although the Raft log is still replayed under them.
 * REQUIRED-2 The nodes enable the flags themselves only when every member runs this release, because that makes a downgrade
 * impossible. The first node of a node group stands for the others, which it starts later, from its own installation.
 */
import { type NodeId, type NodeName, ok } from '@warren/kernel'
import { FEATURE_FLAG_NAMES, type MemberRecord, missingRequiredFlags, PREVIOUS_RELEASE } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import { answerPeers, jsonPayload, NO_PAYLOAD, type RequestType } from '../protocol/request-type.ts'

/** The answer is the flags that the member supports. Those of the previous release lack the newest one. */
const SUPPORTED_FLAGS: RequestType<undefined, readonly string[]> = {
  name: 'cluster.supportedFlags',
  question: NO_PAYLOAD,
  answer: jsonPayload((value) => Array.isArray(value) && value.every((flag) => typeof flag === 'string')),
  timeoutMs: 2000,
}
const ASK_AGAIN_MS = 250
/** An unchanged reason is logged again after this time. */
const LOG_AGAIN_MS = 60_000

export class RequiredFlags {
  /** Why the start is waiting, for the operator. Undefined unless it waits for the flags. */
  awaited: string | undefined = undefined
  readonly #host: ClusterHost
  readonly #supported: readonly string[]
  #askAtMs = 0
  #loggedAtMs = 0

  constructor(host: ClusterHost) {
    this.#host = host
    this.#supported = host.self.featureFlags ?? FEATURE_FLAG_NAMES
    answerPeers(host.requests, SUPPORTED_FLAGS, (_, answer) => answer(ok(this.#supported)))
  }

  /** REQUIRED-1. Otherwise takes the next step towards enabling them. The node must have caught up. */
  ensureEnabled(): boolean {
    const { metadata, clock, log } = this.#host
    if (this.#missing().length === 0) {
      if (this.awaited !== undefined) log.info('the required feature flags are enabled: continuing the start')
      this.awaited = undefined
      return true
    }
    if (clock.nowMs() < this.#askAtMs) return false

    this.#askAtMs = Number.POSITIVE_INFINITY
    const members = [...metadata.allMembers()].filter(({ firstNode }) => firstNode === undefined)
    this.#findUpgraded(members, (upgraded) => {
      const others = members.filter(({ id }) => !upgraded.includes(id))
      if (this.#missing().length === 0) this.#askLater()
      else if (others.length === 0) this.#enable(upgraded)
      else this.#await(others)
    })
    return false
  }

  #missing(): readonly string[] {
    return missingRequiredFlags(this.#host.metadata.featureFlags).filter((flag) => this.#supported.includes(flag))
  }

  #askLater(): void {
    this.#askAtMs = this.#host.clock.nowMs() + ASK_AGAIN_MS
  }

  /** Calls `done` with the members that run this release at the moment. */
  #findUpgraded(members: readonly MemberRecord[], done: (upgraded: readonly NodeId[]) => void): void {
    const { self, canReach, query } = this.#host
    const upgraded = [self.id]
    const peers = members.filter(({ id }) => canReach(id))
    let pending = peers.length
    if (pending === 0) done(upgraded)
    for (const { id } of peers) {
      query(id, SUPPORTED_FLAGS, undefined, (flags) => {
        if (this.#supported.every((flag) => flags?.includes(flag))) upgraded.push(id)
        pending -= 1
        if (pending === 0) done(upgraded)
      })
    }
  }

  /** `nodes` must be all members, because no earlier release can start afterwards. */
  #enable(nodes: readonly NodeId[]): void {
    const { metadata, log, propose } = this.#host
    const missing = this.#missing()
    const commands = missing.map((name) => ({ kind: 'enableFeatureFlag', name }) as const)
    // If all members have run the previous release, they can still return to it after the ordinary commands.
    const isOrdinary = commands.every((one) => !metadata.partitionRefusal(one) && metadata.evaluate(one)?.ok !== false)

    const awaited = 'waiting until the required feature flags are enabled'
    if (this.awaited !== awaited) {
      const event = 'all members run this release: enabling feature flags, after which no node can be downgraded'
      log.warn(isOrdinary ? `${event} below ${PREVIOUS_RELEASE}` : event, { flags: missing })
    }
    this.awaited = awaited

    const [first] = commands
    const all = { kind: 'enableAllFeatureFlags', names: this.#supported, nodes } as const
    propose(isOrdinary && first !== undefined ? first : all, (outcome) => {
      if (outcome.ok) this.#askAtMs = 0
      else this.#askLater()
    })
  }

  #await(members: readonly MemberRecord[]): void {
    const { clock, log } = this.#host
    const awaited = `waiting for the feature flags of Warren ${PREVIOUS_RELEASE}, without serving clients. ${this.#advice(members)}`
    if (awaited !== this.awaited || clock.nowMs() - this.#loggedAtMs >= LOG_AGAIN_MS) {
      this.#loggedAtMs = clock.nowMs()
      const fields = { members: members.map(({ name }) => name), help: this.#advice(members) }
      log.warn('required feature flags are disabled: waiting for other members, and serving no clients', fields)
    }
    this.awaited = awaited
    this.#askLater()
  }

  #advice(members: readonly MemberRecord[]): string {
    const { metadata, canReach } = this.#host
    const upgrade =
      `Start ${listOf(members)} with this release, or remove a lost member with 'ctl forget_cluster_node'. ` +
      'The nodes then enable the flags themselves, after which a downgrade is impossible'
    const previous = members.find(({ id, running }) => running && canReach(id))
    if (previous === undefined) return upgrade

    // A node of the previous release enables only the flags that each member has reported at its last start.
    const missing = this.#missing()
    const unready = [...metadata.allMembers()].filter((one) => missing.some((flag) => !one.featureFlags.includes(flag)))
    const enable = `'ctl enable_feature_flag all' on ${previous.name}`
    return unready.length === 0
      ? `Run ${enable}`
      : `${upgrade}. Alternatively, start ${listOf(unready)} with ${PREVIOUS_RELEASE} first, and run ${enable}`
  }
}

function listOf(members: readonly { readonly name: NodeName }[]): string {
  return members.map(({ name }) => name).join(', ')
}
