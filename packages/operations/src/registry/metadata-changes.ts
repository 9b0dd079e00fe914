/** Proposes several changes of the metadata as one action. */

import { ok } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import type { Outcome } from './action.ts'

/** Stops at the first refusal; the earlier changes stay applied. */
export async function proposeAll({ app }: Place, commands: readonly Command[]): Promise<Outcome<void>> {
  for (const command of commands) {
    const outcome = await app.propose(command)
    if (!outcome.ok) return outcome
  }
  return ok(undefined)
}
