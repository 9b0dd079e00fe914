// A script says what the clients and the operator do, and which fault occurs meanwhile. It has no expectations.

export const PROTOCOLS = ['amqp', 'amqp10', 'mqtt', 'stomp', 'stream'] as const
export type Protocol = (typeof PROTOCOLS)[number]

/** The routing key that reaches several queues. Each queue is also bound to `amq.topic` with its own name. */
export const SHARED_KEY = 'all'
/** The durable queue whose exclusive consumer has the lock. */
export const LOCK_QUEUE = { name: 'lock', node: 1 }

export interface Queue {
  readonly name: string
  readonly type: 'classic' | 'transient' | 'mirrored' | 'quorum' | 'stream'
  /** The node through which it is declared, and so its first leader. */
  readonly node: number
  readonly keys: readonly string[]
  readonly isAutoDelete: boolean
  /** It has a length limit or a TTL, and no worker, because the worker's speed would decide what the queue drops. */
  readonly isBounded: boolean
  /** The name of its dead-letter queue. Its workers reject every third message. */
  readonly deadLetterQueue: string | undefined
  readonly arguments: Readonly<Record<string, string | number | boolean>>
}

export interface Client {
  readonly name: string
  readonly protocol: Protocol
  readonly node: number
  /** The operator can revoke the permissions of `contractor`. */
  readonly user: 'guest' | 'contractor'
  readonly mqttVersion?: 4 | 5
  /** Only for AMQP 0-9-1, which has the heartbeat in seconds, and for MQTT, which has the topic of a will. */
  readonly options?: { readonly vhost: string; readonly heartbeat?: number; readonly willTopic?: string }
}

export interface Worker extends Client {
  /** Undefined if the worker has a subscription of its own to `key`. */
  readonly queue: Queue | undefined
  readonly key: string
  /** Whether a subscription of its own outlives the connection. */
  readonly isDurable: boolean
  /** `late` waits until the script's steps have ended. `requeue` requeues each message once. */
  readonly acknowledges: 'auto' | 'promptly' | 'late' | 'requeue'
  readonly prefetch: number
}

export interface Publisher extends Client {
  readonly key: string
  /** In MQTT, `transaction` stands for QoS 2. */
  readonly mode: 'unconfirmed' | 'confirmed' | 'transaction'
  readonly isPersistent: boolean
  readonly bodyBytes: number
}

/** An instance of a service that elects its leader with a lock, which it tries to take until it has it. */
export interface Contender extends Client {
  readonly lock: 'exclusiveQueue' | 'exclusiveConsumer'
}

export const HARMLESS_REQUESTS = [
  'check',
  'declareDifferently',
  'declareNew',
  'bind',
  'publishUnroutable',
  'call',
] as const
export const DISRUPTIVE_REQUESTS = ['get', 'purge', 'delete'] as const
export type Request = (typeof HARMLESS_REQUESTS | typeof DISRUPTIVE_REQUESTS)[number]

export type Action =
  | { readonly kind: 'work'; readonly client: Worker }
  | { readonly kind: 'contend'; readonly client: Contender }
  | { readonly kind: 'connect'; readonly client: Publisher }
  | { readonly kind: 'publish'; readonly client: Publisher; readonly count: number }
  /** Connects, publishes and closes in each round. The next round does not wait for the response to the close. */
  | { readonly kind: 'job'; readonly client: Publisher; readonly count: number; readonly rounds: number }
  | { readonly kind: 'reconnect'; readonly client: Worker | Publisher; readonly isOrderly: boolean }
  | { readonly kind: 'request'; readonly client: Client; readonly request: Request; readonly queue: Queue }
  | { readonly kind: 'revoke' }

/**
 * The time of a step relative to the fault. `undetected` is its first second. `detected` begins 9 s into it, when the
 * other nodes have reacted, and `prolonged` 18 s into it. A limit applies from `undetected` until before `after`.
 */
export type Phase = 'before' | 'undetected' | 'detected' | 'prolonged' | 'after'
export type Step = Action & { readonly phase: Phase }

export interface Fault {
  /** In a `diskPause`, the node runs, but its disk completes no operation. That must only delay its clients. */
  readonly kind: 'stall' | 'partition' | 'restart' | 'crash' | 'diskPause'
  readonly node: number
  /** A second event for everything that waits for a stalled or cut off node: the node restarts instead of returning. */
  readonly endsInCrash?: boolean
}

/** Clients with a queue of their own, to which a second event happens while they wait. `play/waits.ts` lists the stories. */
export interface Wait {
  readonly kind:
    | 'consumerLeaves'
    | 'publisherLeaves'
    | 'mandatoryPublish'
    | 'connectionLimit'
    | 'newQueue'
    | 'deviceWithWill'
    | 'filterChange'
  /** The node of the clients. */
  readonly node: number
  readonly queueNode: number
  /** The phase in which the clients act. */
  readonly phase: Phase
}

export type Limit =
  | { readonly kind: 'alarm' }
  | {
      readonly kind: 'max-messages-per-second' | 'max-connections' | 'max-queues' | 'max-length-bytes'
      readonly value: number
    }

export interface Script {
  readonly nodes: number
  /** Makes each node a node group of this size. Only the checkout supports it. */
  readonly nodesPerMachine?: number
  readonly queues: readonly Queue[]
  readonly fault: Fault | undefined
  readonly limit: Limit | undefined
  /** The duration of the fault and the limit. */
  readonly seconds: number
  readonly steps: readonly Step[]
  readonly waits: readonly Wait[]
}

export function hasRequest({ steps }: Script, request: Request, queue: Queue | undefined): boolean {
  return steps.some((step) => step.kind === 'request' && step.request === request && step.queue.name === queue?.name)
}

export function isDisturbed(phase: Phase): boolean {
  return phase !== 'before' && phase !== 'after'
}
