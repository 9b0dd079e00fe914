// Draws the script of a seed. It avoids only the combinations whose outcome depends on the speed of a correct broker.
import { present, SeededRandom } from '@warren/kernel'
import {
  type Action,
  type Client,
  DISRUPTIVE_REQUESTS,
  type Fault,
  HARMLESS_REQUESTS,
  isDisturbed,
  type Limit,
  type Phase,
  type Protocol,
  type Publisher,
  type Queue,
  type Script,
  SHARED_KEY,
  type Step,
  type Wait,
  type Worker,
} from './script.ts'

/** These keep clear of the broker's timeouts: 5 s until a node is unreachable, and 65 s until it is gone. */
const FAULT_SECONDS = [1, 12, 12, 12, 24, 24, 24, 80]
/** A node is demoted about 2 s into the pause of its disk, and may nack publishes after 10 s. */
const PAUSE_SECONDS = [1, 3, 3, 6, 9.5]
/** In one seed of this many, only the node's disk stalls. */
const PAUSE_EVERY = 3
const FILTER_CHANGE_SHARE = 0.25
/** A close in any phase can then wait for longer than the protocols' close timeout of 30 s. */
const SLOW_LIMIT_SECONDS = 55
const LIMIT_SECONDS = 12
const RATE: Limit = { kind: 'max-messages-per-second', value: 4 }
const ALARM: Limit = { kind: 'alarm' }
const LIMITS: readonly Limit[] = [
  RATE,
  RATE,
  RATE,
  RATE,
  ALARM,
  ALARM,
  { kind: 'max-connections', value: 0 },
  { kind: 'max-queues', value: 1 },
  { kind: 'max-length-bytes', value: 1 },
]
const BOUNDS: readonly Queue['arguments'][] = [
  { 'x-max-length': 5 },
  { 'x-max-length': 5, 'x-overflow': 'reject-publish' },
  { 'x-message-ttl': 100 },
]

export function drawScript(seed: number, nodes?: number): Script {
  return new ScriptDraw(seed, nodes).draw()
}

class ScriptDraw {
  readonly #random: SeededRandom
  readonly #nodes: number
  readonly #fault: Fault | undefined
  readonly #queues: Queue[] = []
  readonly #publishers: Publisher[] = []
  readonly #workers: Worker[] = []
  #clientCount = 0

  constructor(seed: number, nodes: number | undefined) {
    this.#random = new SeededRandom(seed)
    const hasFault = this.#chance(0.7)
    this.#nodes = nodes ?? (this.#chance(hasFault ? 0.1 : 0.5) ? 1 : 3)
    const kind = this.#pick<Fault['kind']>([
      'stall',
      'stall',
      'stall',
      'stall',
      'restart',
      'crash',
      this.#nodes > 1 ? 'partition' : 'crash',
    ])
    const isPause = kind === 'stall' && seed % PAUSE_EVERY === 0
    this.#fault = hasFault ? { kind: isPause ? 'diskPause' : kind, node: this.#node() } : undefined
  }

  draw(): Script {
    const fault = this.#fault
    // With any other limit, the order in which clients recover from the fault would decide which of them it affects.
    const limit = this.#chance(fault ? 0.1 : 0.8) ? this.#pick(fault ? [ALARM] : LIMITS) : undefined
    const limitSeconds = limit === RATE || limit === ALARM ? SLOW_LIMIT_SECONDS : LIMIT_SECONDS
    const seconds = fault ? this.#pick(fault.kind === 'diskPause' ? PAUSE_SECONDS : FAULT_SECONDS) : limitSeconds
    for (let count = this.#pick([3, 4, 5]); count > 0; count -= 1) this.#addQueue()

    const steps: Step[] = this.#firstActions().map((action) => ({ ...action, phase: 'before' }))
    const phases: Phase[] = ['before', 'undetected']
    if (seconds >= 12) phases.push('detected')
    if (seconds >= 24) phases.push('prolonged')
    const revocation = this.#chance(0.5) ? this.#pick(['detected', 'detected', 'detected', 'after']) : undefined
    for (const phase of [...phases, 'after'] as const) {
      if (phase === revocation) steps.push({ kind: 'revoke', phase })
      for (const action of this.#actions(phase)) steps.push({ ...action, phase })
    }
    const waits = this.#waits(limit, phases.filter(isDisturbed))
    const endsInCrash = (fault?.kind === 'stall' || fault?.kind === 'partition') && this.#chance(0.25)
    const ending = endsInCrash ? { ...fault, endsInCrash } : fault
    if (this.#chance(FILTER_CHANGE_SHARE))
      waits.push({ kind: 'filterChange', node: this.#node(), queueNode: this.#node(), phase: 'after' })
    return { nodes: this.#nodes, queues: this.#queues, fault: ending, limit, seconds, steps, waits }
  }

  /**
   * Each wait that the disturbance can cause. The queue is on the failing node. Its clients are on another one, unless only
   * the disk pauses.
   */
  #waits(limit: Limit | undefined, phases: readonly Phase[]): Wait[] {
    if (this.#fault?.kind === 'diskPause' && limit === undefined) {
      const site = { node: this.#fault.node, queueNode: this.#fault.node, phase: 'undetected' } as const
      return [
        { kind: 'newQueue', ...site },
        { kind: 'deviceWithWill', ...site },
      ]
    }

    const kinds: Wait['kind'][] = []
    if (this.#fault === undefined && limit === ALARM) kinds.push('connectionLimit')
    if (this.#fault !== undefined && this.#nodes > 1 && limit === undefined)
      kinds.push('consumerLeaves', 'publisherLeaves', 'mandatoryPublish')
    const queueNode = this.#fault?.node ?? 1
    return kinds.map((kind) => ({ kind, node: 1 + (queueNode % this.#nodes), queueNode, phase: this.#pick(phases) }))
  }

  #addQueue(): void {
    const type = this.#pick([
      'classic',
      'classic',
      'classic',
      'transient',
      'mirrored',
      'quorum',
      'quorum',
      'stream',
      'stream',
    ])
    const name = `${type}${this.#queues.length + 1}`
    const isClassic = type !== 'quorum' && type !== 'stream'
    const isBounded = type !== 'stream' && type !== 'transient' && this.#queues.length > 0 && this.#chance(0.15)
    const isAutoDelete = isClassic && !isBounded && this.#chance(0.25)
    const deadLetterQueue = type !== 'stream' && this.#chance(isBounded ? 0.6 : 0.15) ? `dead-${name}` : undefined
    const keys = !isBounded && this.#chance(0.6) ? [name, SHARED_KEY] : [name]
    const queueArguments = {
      ...(!isClassic && { 'x-queue-type': type }),
      ...(isBounded && this.#pick(BOUNDS)),
      ...(type !== 'stream' && this.#chance(0.2) && { 'x-single-active-consumer': true }),
      ...(isClassic && this.#chance(0.15) && { 'x-max-priority': 5 }),
      ...(deadLetterQueue && { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': deadLetterQueue }),
    }
    const node = this.#node()
    this.#queues.push({ name, type, node, keys, isAutoDelete, isBounded, deadLetterQueue, arguments: queueArguments })
  }

  #firstActions(): Action[] {
    const actions: Action[] = []
    for (const queue of this.#queues) {
      this.#publishers.push(this.#publisher('publisher', queue))
      // A second worker of an auto-delete queue would make its deletion depend on which of them recovers first.
      const workers = queue.isBounded ? 0 : this.#pick(queue.isAutoDelete ? [1] : [0, 1, 1, 2])
      for (let count = 0; count < workers; count += 1) actions.push(this.#work(queue))
    }
    this.#publishers.push(this.#publisher('publisher', undefined))
    for (const client of this.#publishers) actions.push({ kind: 'connect', client })
    for (let count = this.#pick([1, 2]); count > 0; count -= 1) actions.push(this.#work(undefined))

    const lock = this.#pick(['exclusiveQueue', 'exclusiveQueue', 'exclusiveConsumer'])
    for (let count = this.#pick([0, 2, 2]); count > 0; count -= 1)
      actions.push({ kind: 'contend', client: { ...this.#client('contender', ['amqp']), lock } })
    return actions
  }

  /** Every publisher publishes in the last phase, which shows whether it is still served. */
  #actions(phase: Phase): Action[] {
    const actions: Action[] = []
    for (const client of this.#publishers) {
      const isBounded = this.#queues.some((queue) => queue.name === client.key && queue.isBounded)
      if (isBounded && isDisturbed(phase)) continue
      if (phase === 'after' || this.#chance(0.6))
        actions.push({ kind: 'publish', client, count: this.#pick([1, 3, 12]) })
    }
    for (let count = this.#pick([1, 2]); count > 0; count -= 1)
      actions.splice(this.#random.below(actions.length + 1), 0, this.#otherAction(phase))
    return actions
  }

  #otherAction(phase: Phase): Action {
    const queue = this.#pick(this.#queues.filter(({ isBounded }) => !isBounded))
    const kind = this.#pick(['job', 'job', 'request', 'reconnect', 'work', ...(this.#fault ? [] : ['job', 'job'])])
    if (kind === 'job') return this.#job(queue)
    if (kind === 'work') return this.#work(queue.isAutoDelete ? undefined : queue)
    if (kind === 'reconnect' && !isDisturbed(phase))
      return { kind, client: this.#pick([...this.#workers, ...this.#publishers]), isOrderly: this.#chance(0.5) }
    const mayDisrupt = phase === 'after' && this.#chance(0.6)
    const request = this.#pick(mayDisrupt ? DISRUPTIVE_REQUESTS : HARMLESS_REQUESTS)
    return { kind: 'request', client: this.#client('requester', ['amqp']), request, queue }
  }

  /** In a fault, the node's speed would decide how much of a long job gets through. */
  #job(queue: Queue): Action {
    const drawn = { ...this.#publisher('job', queue), bodyBytes: 16 }
    if (this.#fault !== undefined || this.#chance(0.4))
      return { kind: 'job', client: drawn, count: this.#pick([2, 20]), rounds: this.#pick([1, 2]) }

    // A burst without confirms is still in the node's buffers when its connection closes.
    const isMqtt = drawn.protocol === 'mqtt'
    const client: Publisher = { ...drawn, mode: 'unconfirmed', isPersistent: drawn.isPersistent && !isMqtt }
    return { kind: 'job', client, count: isMqtt ? this.#pick([20, 20, 160, 2000]) : 160, rounds: isMqtt ? 2 : 1 }
  }

  #publisher(role: string, queue: Queue | undefined): Publisher {
    const isNative = queue?.type === 'stream' && this.#chance(0.6)
    const client = this.#client(role, isNative ? ['stream'] : ['amqp', 'amqp10', 'mqtt', 'stomp'])
    const hasTransactions = client.protocol !== 'amqp10' && !isNative
    const mode = this.#pick<Publisher['mode']>([
      'unconfirmed',
      'unconfirmed',
      'confirmed',
      hasTransactions ? 'transaction' : 'confirmed',
    ])
    return {
      ...client,
      key: queue?.name ?? SHARED_KEY,
      mode: queue?.isBounded && mode === 'unconfirmed' ? 'confirmed' : mode,
      isPersistent: queue?.isBounded || (client.protocol === 'mqtt' ? mode !== 'unconfirmed' : this.#chance(0.75)),
      bodyBytes: this.#pick([16, 16, 16, 200, 200, 5000]),
    }
  }

  #work(queue: Queue | undefined): Action {
    const isStream = queue?.type === 'stream'
    const native = queue === undefined ? 'mqtt' : isStream ? 'stream' : 'amqp'
    const client = this.#client('worker', [native, native, 'amqp', 'amqp10', 'stomp'])
    const choices: Worker['acknowledges'][] = ['promptly']
    if (!isStream && queue?.deadLetterQueue === undefined) choices.push('auto')
    // MQTT.js reads nothing while it withholds an acknowledgement, so its keepalive would close the connection.
    if (client.protocol !== 'mqtt') choices.push('late')
    if (queue !== undefined && !isStream) choices.push('requeue')
    const worker: Worker = {
      ...client,
      user: queue?.isAutoDelete !== true && this.#chance(0.35) ? 'contractor' : 'guest',
      queue,
      key: queue?.name ?? this.#pick([SHARED_KEY, this.#pick(this.#queues).name]),
      isDurable: queue === undefined && ['mqtt', 'stomp'].includes(client.protocol) && this.#chance(0.5),
      acknowledges: this.#pick(choices),
      prefetch: this.#pick([1, 10, 100]),
    }
    this.#workers.push(worker)
    return { kind: 'work', client: worker }
  }

  #client(role: string, protocols: readonly Protocol[]): Client {
    this.#clientCount += 1
    const protocol = this.#pick(protocols)
    const version = protocol === 'mqtt' && { mqttVersion: this.#pick([4, 5]) }
    return { name: `${role}${this.#clientCount}`, protocol, node: this.#node(), user: 'guest', ...version }
  }

  /** Half of the clients and queues are on the node that fails. */
  #node(): number {
    if (this.#fault !== undefined && this.#chance(0.25)) return this.#fault.node
    return 1 + this.#random.below(this.#nodes)
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability
  }

  #pick<const Choice>(choices: readonly Choice[]): Choice {
    return present(choices[this.#random.below(choices.length)])
  }
}
