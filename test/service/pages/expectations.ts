// Waits for the state that a page promises.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '@warren/testkit/nodes'
import type { Machine } from '../machine.ts'
import { withChannel } from '../service.ts'

const PATIENCE_MS = 90_000
/** Most checks start a process. */
const POLL_MS = 400

/** Repeats `check` until it passes. Rejects with its last failure as the cause. */
export function soon(what: string, check: () => Promise<unknown>): Promise<void> {
  const passes = (): Promise<boolean> =>
    check().then(
      () => true,
      (error: unknown) => sleep(POLL_MS).then(() => Promise.reject(error)),
    )
  return until(what, passes, PATIENCE_MS)
}

export function expectOutput(machine: Machine, script: string, pattern: RegExp): Promise<void> {
  return soon(`${script} prints ${pattern}`, async () => assert.match(await machine.run(script), pattern))
}

export function expectLogged(machine: Machine, text: string): Promise<void> {
  const search = 'journalctl --unit warren | grep -F "$TEXT"'
  return soon(`${machine.host} logs '${text}'`, () => machine.run(search, { TEXT: text }))
}

/** Resolves with one column of `list_queues`, by the queue's name. */
export async function queueColumn(machine: Machine, column: string): Promise<Record<string, unknown>> {
  const rows: Record<string, unknown>[] = JSON.parse(
    await machine.run(`ctl list_queues name ${column} --formatter json`),
  )
  return Object.fromEntries(rows.map((row) => [row['name'], row[column]]))
}

/** `counts` names all queues. */
export function expectMessages(machine: Machine, counts: Readonly<Record<string, number>>): Promise<void> {
  const check = async (): Promise<void> => assert.deepEqual(await queueColumn(machine, 'messages'), counts)
  return soon(`the messages on ${machine.host}`, check)
}

/** Repeats the declaration, which fails during a failover. */
export function declare({ address }: Machine, queue: string, type = 'classic'): Promise<void> {
  const settings = { arguments: type === 'classic' ? {} : { 'x-queue-type': type } }
  return soon(`${queue} is available`, () => withChannel(address, (channel) => channel.assertQueue(queue, settings)))
}
