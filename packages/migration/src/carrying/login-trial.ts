/** Tests the AMQP login of a migration with a shovel that connects to both brokers, moves nothing and deletes itself. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { VhostName } from '@warren/kernel'
import type { Place } from '@warren/operations'
import { componentCommand, listShovels, TRIAL_PREFIX } from '@warren/operations'
import { SHOVEL } from '@warren/shovel'
import { NO_QUORUM } from '../state/migration-record.ts'
import { addressWithin } from './carried-queue.ts'

const TRIAL_MS = 15_000
const POLL_MS = 50

/** Returns the failure, or undefined. `queue` must exist on RabbitMQ. */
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
