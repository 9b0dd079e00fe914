/** Creates, reverses and deletes a migration's shovels, so that each queue's messages move towards its consumers. */

import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { fail, ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import { type AppControl, componentCommand, listShovels, type Place, TRIAL_PREFIX } from '@warren/operations'
import { SHOVEL } from '@warren/shovel'
import type { RabbitmqApi } from '../rabbitmq/rabbitmq-api.ts'
import { isFederationQueue, keyOf } from '../state/migration-exchanges.ts'
import { type MigrationRecord, migrationOf, NO_QUORUM } from '../state/migration-record.ts'
import { BacklogTurns, backlogShares, backlogsOnRabbitmq, backlogsOnWarren } from './backlog-turns.ts'
import {
  addressWithin,
  type CarriedQueue,
  type ConsumerCounts,
  carriedQueues,
  countConsumers,
  directionOf,
  ownSettings,
  shovelName,
  shovelOf,
} from './carried-queue.ts'

type Queue = Omit<CarriedQueue, 'to'>

interface Situation {
  readonly record: MigrationRecord
  readonly consumers: ConsumerCounts
  readonly turns: BacklogTurns
}

const CHANGES_AT_ONCE = 64

/** Sets the shovel of every queue, because the addresses may have changed. An unchanged shovel keeps running. */
export async function setShovels(
  place: Place,
  { record, rabbitmq }: { readonly record: MigrationRecord; readonly rabbitmq: RabbitmqApi },
  queues: readonly Queue[],
): Promise<Result<void, string>> {
  const backlogs = record.goal === 'here' ? await backlogsOnRabbitmq(rabbitmq) : ok(new Map<string, number>())
  if (!backlogs.ok) return backlogs
  const counted = await countConsumers(place, rabbitmq)
  if (!counted.ok) return counted
  const consumers = counted.value
  const idle = queues.filter((queue) => !isConsumed(consumers, queue))
  const keys = idle.map(({ vhost, name }) => keyOf(vhost, name))
  const shares = backlogShares(new Map(keys.map((key) => [key, backlogs.value.get(key) ?? 0])))
  // Shovels of queues with consumers connect first.
  const ordered = [...queues.filter((queue) => isConsumed(consumers, queue)), ...idle]
  const ways = await directionsOf(place, ordered, { record, consumers, turns: new BacklogTurns() })
  return setAll(place.app, ways, { record, shares, total: queues.length })
}

/** Reverses existing shovels as needed, without querying RabbitMQ. Returns how many were reversed. */
export async function turnShovels(place: Place, situation: Situation): Promise<Result<number, string>> {
  const { metadata } = place.app
  // The cast is only for a lookup.
  const carried = carriedQueues(metadata).filter(({ vhost, name }) => metadata.queue(vhost, name as QueueName))
  const ways = (await directionsOf(place, carried, situation)).filter(({ to }, at) => to !== carried[at]?.to)
  // An operator may have changed the goal or excluded queues meanwhile.
  if (!isDeepStrictEqual(migrationOf(place.app.metadata), situation.record)) return ok(0)
  const set = await setAll(place.app, ways, { record: situation.record, shares: new Map(), total: carried.length })
  return set.ok ? ok(ways.length) : set
}

/** Deletes the shovels of the chosen queues. False when the cluster accepts no changes. */
export async function clearShovels(
  app: AppControl,
  isChosen: (queue: string) => boolean = () => true,
): Promise<boolean> {
  for (const { vhost, name } of carriedQueues(app.metadata).filter((queue) => isChosen(queue.name))) {
    const cleared = await app.propose({ kind: 'clearParameter', component: SHOVEL, vhost, name: shovelName(name) })
    if (!cleared.ok && cleared.error.kind === 'unavailable') return false
  }
  return true
}

function isConsumed(consumers: ConsumerCounts, { vhost, name }: Queue): boolean {
  const { here, there } = consumers(vhost, name)
  return here + there > 0
}

/** Decides the direction for each of `queues`, in their order. */
async function directionsOf(
  place: Place,
  queues: readonly Queue[],
  situation: Situation,
): Promise<readonly CarriedQueue[]> {
  const { record, consumers } = situation
  const waiting = record.goal === 'there' ? await waitingOnWarren(place, queues, situation) : new Set<string>()
  return queues.map(({ vhost, name }) => {
    if (record.holdsDownstream === true && isFederationQueue(name)) return { vhost, name, to: record.goal }
    const to = waiting.has(keyOf(vhost, name)) ? 'here' : directionOf(consumers(vhost, name), record.goal)
    return { vhost, name, to }
  })
}

async function waitingOnWarren(
  place: Place,
  queues: readonly Queue[],
  { consumers, turns }: Situation,
): Promise<ReadonlySet<string>> {
  const backlogs = await backlogsOnWarren(place)
  const ways = new Map(carriedQueues(place.app.metadata).map(({ vhost, name, to }) => [keyOf(vhost, name), to]))
  const all = queues.map((queue) => {
    const key = keyOf(queue.vhost, queue.name)
    return {
      key,
      messages: backlogs.get(key) ?? 0,
      isConsumed: isConsumed(consumers, queue),
      isGoing: ways.get(key) === 'there',
    }
  })
  return turns.waiting(all, performance.now())
}

async function setAll(
  app: AppControl,
  ways: readonly CarriedQueue[],
  {
    record,
    shares,
    total,
  }: { readonly record: MigrationRecord; readonly shares: ReadonlyMap<string, number>; readonly total: number },
): Promise<Result<void, string>> {
  const set = async ({ vhost, name, to }: CarriedQueue): Promise<string | undefined> => {
    const queue = app.metadata.queue(vhost, name as QueueName) // The cast is only for a lookup.
    if (queue === undefined) return undefined
    const value = shovelOf(queue, to, { amqp: record.amqp, prefetch: shares.get(keyOf(vhost, name)) })
    const command = componentCommand(app.metadata, { component: SHOVEL, vhost, name: shovelName(name), value })
    // The text of a validation error may repeat an address with its password.
    if (!command.ok) return `cannot create the shovel of queue "${name}": its settings are invalid`
    const whole = JSON.stringify({ ...value, ...ownSettings(queue, to, record, total) })
    const outcome = await app.propose({ ...command.value, value: whole })
    return outcome.ok ? undefined : `cannot create the shovel of queue "${name}": ${outcome.error.kind}`
  }
  for (let at = 0; at < ways.length; at += CHANGES_AT_ONCE) {
    const outcomes = await Promise.all(ways.slice(at, at + CHANGES_AT_ONCE).map(set))
    const problem = outcomes.find((outcome) => outcome !== undefined)
    if (problem !== undefined) return fail(problem)
  }
  return ok(undefined)
}

const TRIAL_MS = 15_000
const POLL_MS = 50

/**
 * Tests the AMQP login with a shovel that connects to both brokers, moves nothing and deletes itself. Returns the
 * failure, or undefined. `queue` must exist on RabbitMQ.
 */
export async function tryLogin(
  place: Place,
  amqp: readonly string[],
  queue: { readonly vhost: VhostName; readonly name: string },
): Promise<string | undefined> {
  const { app } = place
  const [vhost] = [...app.metadata.vhosts()]
  if (vhost === undefined) return 'Warren has no vhost'
  const where = { component: SHOVEL, vhost: vhost.name, name: `${TRIAL_PREFIX}${Date.now()}` }
  const value = {
    'src-uri': amqp.map((address) => addressWithin(address, queue.vhost)),
    'src-queue': queue.name,
    'src-delete-after': 0,
    'dest-uri': 'amqp://',
    'dest-exchange': '',
    'reconnect-delay': 0,
  }
  const command = componentCommand(app.metadata, { ...where, value })
  // The text of a validation error may repeat an address with its password.
  if (!command.ok) return 'the address is invalid'
  const made = await app.propose(command.value)
  if (!made.ok) return NO_QUORUM
  const isDone = (): boolean => ![...app.metadata.parameters()].some(({ name }) => name === where.name)
  for (const deadlineMs = Date.now() + TRIAL_MS; Date.now() < deadlineMs; await sleep(POLL_MS)) {
    if (isDone()) return undefined
    const shovel = (await listShovels(place)).find(({ name }) => name === where.name)
    if (shovel?.state !== 'terminated') continue
    await app.propose({ kind: 'clearParameter', ...where })
    return shovel.reason ?? 'the login failed'
  }
  await app.propose({ kind: 'clearParameter', ...where })
  return `the login did not complete within ${TRIAL_MS / 1000} seconds`
}
