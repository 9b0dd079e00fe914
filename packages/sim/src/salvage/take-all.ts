/** Empties a queue, at its leader. */
import type { LocalQueue } from '@warren/broker'
import { copyBody } from '@warren/codec'
import { epochOfIndex } from '@warren/model'
import { idOf } from '../mirror/checks/message-copy.ts'
import type { World } from '../world/world.ts'
import type { Given } from './salvage-ledger.ts'

const READ_MS_MAX = 60_000

export async function takeAll(queue: LocalQueue, world: World): Promise<readonly Given[]> {
  const given: Given[] = []
  queue.pump.notes.deleteWatermark()
  const total = queue.storedRuns().total
  let answers = 0
  for (let left = total; left > 0; left -= 1) {
    queue.get(true, (result) => {
      answers += 1
      if (!result.ok || result.value === undefined) return
      const { index, source, contentStart, contentEnd } = result.value
      given.push({ id: idOf(copyBody(source, contentStart, contentEnd)), epoch: epochOfIndex(queue.record, index) })
    })
  }
  // Paged-out messages arrive later.
  if (answers < total) await world.runSettled(world.nowMs + READ_MS_MAX, () => answers === total)
  return given
}
