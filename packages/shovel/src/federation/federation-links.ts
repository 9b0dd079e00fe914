/**
 * Runs this node's share of the federation links: one per upstream of each exchange or queue with a federation policy.
 */
import type { ExchangeName, QueueName, RoutingKey, VhostName } from '@warren/kernel'
import {
  type BindingRecord,
  isExactSubscription,
  type Json,
  type Metadata,
  type PolicyDefinition,
  type QueueRecord,
  suspensionOf,
} from '@warren/model'
import { shownAddress } from '../addresses/broker-address.ts'
import { hash } from '../parameters/hash.ts'
import { ownerOf } from '../shovels/owner-of.ts'
import { RecurringRun } from '../shovels/recurring-run.ts'
import { ExchangeRun, type ReadExchange } from './exchange-run.ts'
import { type FederationLinkStatus, type FederationParts, type LinkSubject, upstreamNameOf } from './link-run.ts'
import { QueueRun } from './queue-run.ts'
import { UPSTREAM, UPSTREAM_PATTERN, UPSTREAM_SET, upstreamsOf } from './upstream-parameter.ts'

interface FederationLinksOptions extends FederationParts {
  metadata(): Metadata
  /** False while the node refuses clients. */
  mayRun(): boolean
}

interface RunningLink {
  readonly subject: LinkSubject
  /** The serialised subject. The link is restarted when it changes. */
  readonly wish: string
  readonly link: RecurringRun<string, ExchangeRun | QueueRun>
}

type PolicyWithoutUpstream = Readonly<Record<'vhost' | 'name' | 'key' | 'value', string>>

/** The policy keys that select upstreams, in order of precedence. */
const UPSTREAM_KEYS = [UPSTREAM, UPSTREAM_PATTERN, UPSTREAM_SET]

export class FederationLinks {
  readonly #options: FederationLinksOptions
  readonly #running = new Map<string, RunningLink>()
  /** By id: the links of suspended upstreams that this node owns. */
  #suspended = new Map<string, FederationLinkStatus>()
  #isOver = false
  /** Whether any policy has upstreams, so that declarations and bindings can affect links. */
  isNeeded = false

  constructor(options: FederationLinksOptions) {
    this.#options = options
    this.follow()
  }

  /**
   * Starts and stops links to match the metadata. O(policies) without federation, else O(queues + exchanges +
   * bindings).
   */
  follow(): void {
    const { mayRun, metadata, self, clock } = this.#options
    const wanted = new Map<string, LinkSubject>()
    const suspended = new Map<string, FederationLinkStatus>()
    this.isNeeded = [...metadata().vhosts()].some(({ name }) => [...metadata().policies(name)].some(hasUpstreams))
    if (this.isNeeded && !this.#isOver && mayRun()) {
      const members = [...metadata().members()]
      for (const subject of linkSubjectsOf(metadata())) {
        const id = idOf(subject)
        if (ownerOf(id, members) !== self) continue
        const upstream = { component: UPSTREAM, vhost: subject.vhost, name: subject.upstream.name }
        if (suspensionOf(metadata(), upstream) === undefined) wanted.set(id, subject)
        else {
          const sinceMs = this.#suspended.get(id)?.sinceMs ?? clock.wallMs()
          suspended.set(id, { ...subjectFields(id, subject), state: 'suspended', reason: null, sinceMs })
        }
      }
    }
    this.#suspended = suspended
    for (const [id, { wish, link }] of this.#running) {
      const subject = wanted.get(id)
      if (subject !== undefined && JSON.stringify(subject) === wish) continue
      link.stop()
      this.#running.delete(id)
    }
    for (const [id, subject] of wanted) {
      const known = this.#running.get(id)?.link.run
      if (known instanceof ExchangeRun) known.follow()
      else if (!this.#running.has(id))
        this.#running.set(id, { subject, wish: JSON.stringify(subject), link: this.#start(subject) })
    }
  }

  list(): readonly FederationLinkStatus[] {
    const running = Array.from(this.#running, ([id, { subject, link }]): FederationLinkStatus => {
      const { life } = link
      return {
        ...subjectFields(id, subject),
        sinceMs: link.sinceMs,
        state: life.kind === 'terminated' ? 'error' : life.kind,
        reason: life.kind === 'terminated' ? life.reason : null,
        ...(life.kind === 'running' ? { uri: life.facts } : {}),
        ...(life.kind === 'running' && link.run !== undefined ? { traffic: link.run.traffic } : {}),
      }
    })
    return [...running, ...this.#suspended.values()]
  }

  /** Returns false if the link does not run on this node. */
  restart(id: string): boolean {
    const found = this.#running.get(id)
    found?.link.restart()
    return found !== undefined
  }

  stop(): void {
    this.#isOver = true
    this.follow()
  }

  #start(subject: LinkSubject): RecurringRun<string, ExchangeRun | QueueRun> {
    const { metadata, timers, clock, log } = this.#options
    const { kind, vhost, name, upstream } = subject
    const place = { kind, vhost, name, upstream: upstream.name }
    return new RecurringRun<string, ExchangeRun | QueueRun>({
      timers,
      clock,
      pauseMs: upstream.reconnectMs,
      failed: (reason, retryInMs) => log.warn('federation link failed', { ...place, reason, retryInMs }),
      begin: (given) => {
        const events = {
          ...given,
          running: (uri: string): void => {
            log.info('federation link started', { ...place, uri })
            given.running(uri)
          },
        }
        if (kind === 'queue') return new QueueRun(subject, this.#options, () => queueOf(metadata(), subject), events)
        return new ExchangeRun(subject, this.#options, () => exchangeOf(metadata(), subject), events)
      },
    })
  }
}

function subjectFields(id: string, subject: LinkSubject) {
  const { kind, vhost, name, upstream } = subject
  const { consumerTag, addresses } = upstream
  const uri = shownAddress(addresses[0] ?? '')
  return { id, kind, vhost, name, upstream: upstream.name, upstreamName: upstreamNameOf(subject), consumerTag, uri }
}

function idOf({ kind, vhost, name, upstream }: LinkSubject): string {
  return hash([kind, vhost, name, upstream.name, upstream.exchange, upstream.queue].join('\0'))
    .toString(16)
    .padStart(8, '0')
}

function queueOf(metadata: Metadata, { vhost, name }: LinkSubject): QueueRecord | undefined {
  return metadata.queue(vhost as VhostName, name as QueueName) // The casts here and below are only for lookups.
}

function exchangeOf(metadata: Metadata, subject: LinkSubject): ReturnType<ReadExchange> {
  const vhost = subject.vhost as VhostName
  const record = metadata.exchange(vhost, subject.name as ExchangeName)
  if (record === undefined) return undefined
  const bindings = [...metadata.bindings(vhost)].filter(({ source }) => source === record.name)
  return { record, bindings: bindings.map((binding) => withRoutingKeyForm(metadata, binding)) }
}

/** The key of an MQTT subscription has slashes for the dots of its filter, which no routing key upstream has. */
function withRoutingKeyForm(metadata: Metadata, binding: BindingRecord): BindingRecord {
  const { vhost, destination, routingKey } = binding
  const queue =
    destination.kind === 'queue' && routingKey.includes('/') ? metadata.queue(vhost, destination.name) : undefined
  if (queue === undefined || !isExactSubscription(binding, queue)) return binding
  return { ...binding, routingKey: routingKey.replaceAll('/', '.') as RoutingKey } // Of the same length.
}

/** One link for each federated exchange or queue and each of its upstreams. */
export function* linkSubjectsOf(metadata: Metadata): Iterable<LinkSubject> {
  for (const { name: vhost } of metadata.vhosts()) {
    const policies = new Map([...metadata.policies(vhost)].filter(hasUpstreams).map((policy) => [policy.name, policy]))
    if (policies.size === 0) continue
    const parameters = parametersIn(metadata, vhost)
    const links = function* (kind: LinkSubject['kind'], name: string, policy: string, definition: PolicyDefinition) {
      for (const upstream of upstreamsOf(definition, parameters)) yield { kind, vhost, name, upstream, policy }
    }
    for (const { name, policy, internal } of metadata.exchanges(vhost)) {
      const found = policy === undefined || name === '' || internal ? undefined : policies.get(policy)
      if (found !== undefined) yield* links('exchange', name, found.name, found.definition)
    }
    for (const { name, policy, exclusiveOwner, former } of metadata.queues(vhost)) {
      const found = policy === undefined || exclusiveOwner !== undefined ? undefined : policies.get(policy)
      if (found === undefined) continue
      for (const link of links('queue', name, found.name, found.definition))
        yield { ...link, formerName: former?.names[0] }
    }
  }
}

/** The policies that name an upstream, a set or a pattern, but select no upstream that exists. */
export function policiesWithoutUpstream(metadata: Metadata): readonly PolicyWithoutUpstream[] {
  return [...metadata.vhosts()].flatMap(({ name: vhost }) =>
    [...metadata.policies(vhost)].flatMap(({ name, definition }) => {
      const key = UPSTREAM_KEYS.find((one) => definition[one] !== undefined)
      if (key === undefined || upstreamsOf(definition, parametersIn(metadata, vhost)).length > 0) return []
      return { vhost, name, key, value: String(definition[key]) }
    }),
  )
}

/** Returns a lookup of the vhost's parsed parameters of a component, by name. */
function parametersIn(metadata: Metadata, vhost: VhostName): (component: string) => ReadonlyMap<string, Json> {
  return (component) =>
    new Map(
      [...metadata.parameters()]
        .filter((one) => one.vhost === vhost && one.component === component)
        .map(({ name, value }) => [name, JSON.parse(value) as Json]),
    )
}

function hasUpstreams({ definition }: { readonly definition: PolicyDefinition }): boolean {
  return UPSTREAM_KEYS.some((key) => definition[key] !== undefined)
}
