import type { Stream } from '@warren/broker'
import type { QueueName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { GroupMember } from './group-member.ts'
import { OffsetReader } from './offset-reader.ts'
import { KeyedPublisher, type NamedPublisher, RestartingPublisher } from './publishers.ts'
import { type StreamContext, VHOST } from './stream-context.ts'

const PUBLISH_GAP_MS_MAX = 250
const VISIT_GAP_MS_MAX = 200
const CHANGE_GAP_MS_MAX = 900

/** The stream clients that use one node until its application ends. */
export class StreamClients {
  readonly host: SimBroker
  readonly #context: StreamContext
  readonly #isOnRunningNode: () => boolean
  readonly #restarting: RestartingPublisher | undefined
  #publisher: KeyedPublisher | undefined = undefined
  #member: GroupMember | undefined = undefined
  #readers: OffsetReader[] = []

  constructor(host: SimBroker, context: StreamContext, committed: Metadata) {
    this.host = host
    this.#context = context
    context.passing?.lowerLimit(host)
    // Its claims add chunks without messages, so most seeds run without it.
    this.#restarting = context.world.seed % 4 === 3 ? new RestartingPublisher(host, context) : undefined
    this.#isOnRunningNode = () => {
      const member = committed.member(host.id)
      return member?.running === true && member.incarnation === host.incarnation
    }
  }

  begin(named: NamedPublisher): void {
    this.host.repeat(PUBLISH_GAP_MS_MAX, () => this.#publish(named))
    this.host.repeat(CHANGE_GAP_MS_MAX, () => this.#changeMember())
    this.host.repeat(CHANGE_GAP_MS_MAX, () => this.#changeReader())
    const { passing } = this.#context
    if (passing !== undefined)
      this.host.repeat(VISIT_GAP_MS_MAX, () => passing.visit(this.host, (name) => this.stream(name)))
  }

  end(): void {
    for (const client of [this.#publisher, this.#member]) client?.closed('node down')
  }

  /** Ends the clients that use a stream without a connection. */
  releaseStreams(): void {
    this.#restarting?.leave()
    for (const reader of this.#readers.splice(0)) reader.close()
  }

  stream(name: string): Stream | undefined {
    const record = this.host.metadata().queue(VHOST, name as QueueName)
    return record && this.host.broker.directory.streams.get(record)
  }

  /** Adds a reader for the whole of each stream. */
  readEverything(): void {
    for (const { name } of this.#context.ledger.histories) this.#read(name, 0, 0)
  }

  outstanding(): readonly string[] {
    const unanswered = this.#publisher?.unanswered.size ?? 0
    const readers = this.#readers.flatMap((reader) => reader.outstanding() ?? [])
    return unanswered > 0 ? [...readers, `${unanswered} publishes on ${this.host.id} are unanswered`] : readers
  }

  #publish(named: NamedPublisher): void {
    const { world, isDraining } = this.#context
    const stream = this.stream(named.stream)
    if (stream !== undefined) named.publish(stream, this.host)
    if (isDraining) return
    if (stream !== undefined) this.#restarting?.publish(stream)
    if (this.#publisher === undefined || this.#publisher.state === 'closed') {
      this.#publisher = new KeyedPublisher(this.host.nextName('p'), this.host, this.#context)
    }
    for (let left = world.chance(0.15) ? 5 : 1; left > 0; left -= 1) this.#publisher.publish()
  }

  #changeMember(): void {
    const { world, isDraining } = this.#context
    if (this.#member?.isClosed === false) {
      if (!isDraining && world.chance(0.4)) this.#member.leave()
    } else if (isDraining || world.chance(0.6)) {
      const member = { name: this.host.nextName('m'), isOnRunningNode: this.#isOnRunningNode }
      this.#member = new GroupMember(member, this.host, this.#context)
    }
  }

  #changeReader(): void {
    const { world, ledger, isDraining } = this.#context
    const history = world.pick(ledger.histories)
    if (isDraining || history === undefined || (this.#readers.length > 0 && world.chance(0.6))) return
    this.#readers.pop()?.close()
    this.#read(history.name, world.random.below(history.messages.length + 3), world.pick([1, 1, 200]) ?? 0)
  }

  #read(name: string, offset: number, pauseMsMax: number): void {
    const stream = this.stream(name)
    if (stream === undefined) return
    const options = { name: this.host.nextName('r'), stream, offset, timers: this.host.timers, pauseMsMax }
    this.#readers.push(new OffsetReader(options, this.#context))
  }
}
