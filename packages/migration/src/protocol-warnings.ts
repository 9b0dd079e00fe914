/** Warns about the protocols that RabbitMQ serves and whose clients need more than the queues to move. */
import { mayBeReadTwice } from './carrying/carried-queue.ts'
import type { ClientWarning } from './client-warnings.ts'
import type { RabbitmqOverview, RabbitmqQueue } from './rabbitmq/rabbitmq-api.ts'
import { isRelease4 } from './rabbitmq/release.ts'
import type { MigrationRecord } from './state/migration-record.ts'

/** By the name of a listener, without its TLS marks. */
const PLUGINS: Readonly<Record<string, string>> = {
  mqtt: 'rabbitmq_mqtt',
  stomp: 'rabbitmq_stomp',
  stream: 'rabbitmq_stream',
  'web-amqp': 'rabbitmq_web_amqp',
  'web-mqtt': 'rabbitmq_web_mqtt',
  'web-stomp': 'rabbitmq_web_stomp',
}
const NOT_ENABLED =
  'is enabled on RabbitMQ but not on this Warren node. Enable it on each node before its clients move.'
const MQTT_STATE =
  'keeps retained messages in a form that is not moved: publish them again. Persistent sessions move with their subscriptions and messages, but RabbitMQ does not hand over the Payload Format Indicator of a waiting message, or repeated names among its User Properties.'

/** Features whose clients must all use one broker. A feature with `protocol` is named only if RabbitMQ serves it. */
const ONE_BROKER: readonly { readonly name: string; readonly protocol?: RegExp; readonly means: string }[] = [
  {
    name: 'direct reply-to',
    means:
      'works only within one broker: a reply to amq.rabbitmq.reply-to is dropped if the requester is connected to the other. Move requesters and their servers together.',
  },
  {
    name: 'temporary queues',
    means:
      '(exclusive, auto-delete and server-named queues, such as reply queues) receive only what is published on their own broker. Move their publishers and consumers together.',
  },
  {
    name: 'MQTT',
    protocol: /mqtt/,
    means:
      'clean sessions receive only the messages and wills of their own broker, each broker has its own retained messages, and a client id can be connected to both. A subscription of a persistent session reaches the other broker when start or back is repeated.',
  },
  {
    name: 'STOMP',
    protocol: /stomp/,
    means:
      'subscriptions to /topic, /exchange and /temp-queue that are not durable receive only what is sent to their own broker.',
  },
]

const AMQP10_TEXTS = {
  inspected:
    'is used to inspect messages, so that its own are moved unchanged and those of MQTT keep the order of their User Properties. The shovels read the messages of other protocols twice, which is slower, counts once towards their delivery limit, and marks one as redelivered if a consumer on RabbitMQ takes it in between. --amqp10 never turns this off.',
  unseen:
    'has had no login since RabbitMQ started, so messages are read with AMQP 0-9-1. If the queues hold older AMQP 1.0 messages, add --amqp10 always, or they lose the fields that AMQP 0-9-1 lacks.',
  unused: 'is not used to move messages. Its messages lose the fields that AMQP 0-9-1 lacks, such as subject.',
  onlyBasic:
    'cannot be read twice, because of its single active consumer or delivery limit. It is read with AMQP 0-9-1, so AMQP 1.0 messages lose fields such as subject. --amqp10 always reads it with AMQP 1.0.',
  onlyAmqp10:
    'cannot be read twice, because of its single active consumer or delivery limit. It is read with AMQP 1.0, so AMQP 0-9-1 messages lose headers that are tables or arrays. --amqp10 auto reads it with AMQP 0-9-1.',
} as const

/** What does not work while clients are connected to both brokers. */
export function bothSidesWarnings(listeners: readonly string[]): readonly ClientWarning[] {
  return ONE_BROKER.filter(({ protocol }) => protocol === undefined || listeners.some((one) => protocol.test(one))).map(
    ({ name, means }) => ({ kind: 'feature', vhost: '', name, means }),
  )
}

/** How the messages of AMQP 1.0 publishers are moved. */
export function amqp10Warnings(
  { hasNativeAmqp10, version }: Pick<RabbitmqOverview, 'hasNativeAmqp10' | 'version'>,
  amqp10: MigrationRecord['amqp10'],
  queues: readonly RabbitmqQueue[],
): readonly ClientWarning[] {
  if (!hasNativeAmqp10) return []
  const general = (means: string): ClientWarning => ({ kind: 'protocol', vhost: '', name: 'AMQP 1.0', means })
  if (amqp10 === undefined || amqp10.choice === 'never') return [general(AMQP10_TEXTS.unused)]
  if (!amqp10.inspects)
    return isRelease4(version) && queues.some(({ messages }) => messages > 0) ? [general(AMQP10_TEXTS.unseen)] : []
  const readOnce = queues.filter(({ type, settings = {} }) => {
    const limit = settings['delivery-limit']
    return !mayBeReadTwice({
      isQuorum: type === 'quorum',
      hasSingleActiveConsumer: settings['single-active-consumer'] === true,
      deliveryLimit: typeof limit === 'number' ? limit : undefined,
    })
  })
  const means = amqp10.choice === 'always' ? AMQP10_TEXTS.onlyAmqp10 : AMQP10_TEXTS.onlyBasic
  return [
    general(AMQP10_TEXTS.inspected),
    ...readOnce.map(({ vhost, name }) => ({ kind: 'queue', vhost, name, means })),
  ]
}

/** `listeners` are the protocols of RabbitMQ's listeners, such as `mqtt/ssl` and `http/web-stomp`. */
export function protocolWarnings(listeners: readonly string[], enabled: readonly string[]): readonly ClientWarning[] {
  const protocols = listeners.map((name) => name.replace(/^https?\/|\/ssl$/, ''))
  const plugins = new Set(
    protocols.filter((name) => Object.hasOwn(PLUGINS, name)).flatMap((name) => PLUGINS[name] ?? []),
  )
  return [...plugins].flatMap((name) => {
    const texts = [...(enabled.includes(name) ? [] : [NOT_ENABLED]), ...(name === 'rabbitmq_mqtt' ? [MQTT_STATE] : [])]
    return texts.map((means) => ({ kind: 'plugin', vhost: '', name, means }))
  })
}
