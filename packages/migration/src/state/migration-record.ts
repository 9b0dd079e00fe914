/** The migration in progress, stored as a runtime parameter so that any node can continue it. There is at most one. */
import type { Json, Metadata } from '@warren/model'
import { type AppControl, isJsonObject, type JsonObject } from '@warren/operations'

/** `here` is Warren, `there` is RabbitMQ. */
export type Side = 'here' | 'there'

/** The name of each side in requests and responses. The fields `goal` and `to` have the side itself, as do stored records. */
export const BROKER_OF = { here: 'warren', there: 'rabbitmq' } as const
export type BrokerName = (typeof BROKER_OF)[Side]

/** The direction of a migration in a response. */
export type Direction = {
  /** The broker that receives the messages. */
  readonly target: BrokerName
  /** The former form of `target`: here is Warren, and there is RabbitMQ. */
  readonly goal: Side
}

export function directionOf(goal: Side): Direction {
  return { target: BROKER_OF[goal], goal }
}

export function otherSide(side: Side): Side {
  return side === 'here' ? 'there' : 'here'
}

/** The name of each side in texts. */
export const TITLE_OF = { here: 'Warren', there: 'RabbitMQ' } as const
/** The step of `ctl migrate` that migrates to each side. */
export const STEP_TO = { here: 'start', there: 'back' } as const

export const NO_MIGRATION = 'no migration is in progress'
export const NO_QUORUM = 'the cluster cannot accept metadata changes right now'

/** Queues whose names match the pattern are excluded from the migration, or included again. */
export type QueueRule = { readonly pattern: string; readonly isExcluded: boolean }

/** `auto` inspects RabbitMQ's messages if it has AMQP 1.0 clients or persistent MQTT 5.0 sessions. */
export const AMQP10_CHOICES = ['auto', 'always', 'never'] as const
export type Amqp10Choice = (typeof AMQP10_CHOICES)[number]

/** A dynamic shovel or a federation upstream, with the value of its parameter on each broker. */
export type MigratedLink = Readonly<Record<Side, JsonObject>> & {
  readonly component: string
  readonly vhost: string
  readonly name: string
  /** `both` if the link reads from its own broker. Otherwise the broker on which it runs, until a handover completes. */
  readonly runsOn: Side | 'both'
}

export type MigrationRecord = {
  /** Address of RabbitMQ's HTTP API, with credentials. */
  readonly api: string
  /** Alternative AMQP addresses, with credentials and without a vhost. */
  readonly amqp: readonly string[]
  readonly goal: Side
  readonly sinceMs: number
  /** Absent in records of older versions, like `restartsTtl`. */
  readonly rules?: readonly QueueRule[]
  /** Messages of wait queues are moved too. */
  readonly restartsTtl?: boolean
  /** Absent if the shovels use only AMQP 0-9-1, because a broker lacks AMQP 1.0 or in records of older versions. */
  readonly amqp10?: { readonly choice: Amqp10Choice; readonly inspects: boolean }
  /** The streams that are copied to Warren, and the ports of RabbitMQ's stream listeners. */
  readonly streams?: readonly { readonly vhost: string; readonly name: string }[]
  readonly streamPorts?: StreamPorts
  readonly links?: readonly MigratedLink[]
  /** The queues of downstream brokers' federation links keep their messages on the destination broker. */
  readonly holdsDownstream?: boolean
  /** By `keyOf` vhost and name, those of these queues whose links leave no message behind on the source broker. */
  readonly drainedDownstream?: readonly string[]
  /** The credentials in `api` and `amqp` are those of a user that the migration has created. */
  readonly hasOwnUser?: boolean
}

export type StreamPorts = { readonly plain?: number | undefined; readonly tls?: number | undefined }

/** Lists and exports of parameters omit this component, because the record has a password. */
export const COMPONENT = 'migration'
const PLACE = { component: COMPONENT, vhost: '', name: 'migration' } as const

export function migrationOf(metadata: Metadata): MigrationRecord | undefined {
  for (const { component, name, value } of metadata.parameters()) {
    if (component !== COMPONENT || name !== PLACE.name) continue
    const record = JSON.parse(value) as Json // Written by `storeMigration`.
    return isJsonObject(record) ? (record as unknown as MigrationRecord) : undefined
  }
  return undefined
}

/** An undefined record ends the migration. */
export function storeMigration(
  app: AppControl,
  record: MigrationRecord | undefined,
): ReturnType<AppControl['propose']> {
  return app.propose(
    record === undefined
      ? { kind: 'clearParameter', ...PLACE }
      : { kind: 'setParameter', ...PLACE, value: JSON.stringify(record) },
  )
}
