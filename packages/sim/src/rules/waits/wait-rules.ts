/**
 * The rules of the condition `second-event`. A probe makes something wait, draws the events that fall into the wait, and
 * ends it. The rules are the same for every wait and every event.
 *
 * SIM-WAIT-1 A client that has left holds nothing: within three seconds its successor connects and subscribes exclusively.
 * SIM-WAIT-2 A consumer with credit gets every message that has waited.
 * SIM-WAIT-3 It gets each message once, and none after a later one of the same publisher.
 */

import { freePlacement } from './free-placement.ts'
import { checkQueueWait } from './queue-wait-probe.ts'
import { checkRetainedWait } from './retained-wait-probe.ts'
import { WAIT_CAUSES } from './wait-causes.ts'
import type { WaitVhost } from './wait-vhost.ts'

export interface SecondEventReport {
  /** During the workload's faults. */
  readonly secondEvents: number
  /** The second events of the probes. */
  readonly probedEvents: number
}

/** Runs the probes if the seed has the condition. */
export async function checkWaits(
  { cluster }: WaitVhost,
  createVhost: (name: string) => Promise<WaitVhost>,
): Promise<SecondEventReport> {
  const { isDrawn, count: secondEvents } = cluster.faults.secondEvents
  if (!isDrawn) return { secondEvents, probedEvents: 0 }

  await freePlacement(cluster)
  let probedEvents = await checkRetainedWait(await createVhost('retained'))
  for (const [name, cause] of Object.entries(WAIT_CAUSES))
    probedEvents += await checkQueueWait(await createVhost(name), cause)
  return { secondEvents, probedEvents }
}
