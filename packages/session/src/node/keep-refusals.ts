/** Feeds a node's history of refusals, with the address and the ids of each message that is at hand (REFUSALS-4). */
import { ContentIds } from '@warren/codec'
import type { RefusalHistory, RefusalRecorder } from '@warren/kernel'
import { isLinkProbe } from './link-probes.ts'

export function keepRefusals(refusals: RefusalRecorder, history: RefusalHistory): void {
  const ids = new ContentIds()
  refusals.watchMessages((event, message) => {
    if (isLinkProbe(event)) return
    const kept = history.add(event, message !== undefined)
    if (kept === undefined || message === undefined || message.load?.() === false) return
    const { source, contentStart } = message
    kept.add(source, contentStart, ids.read(source, contentStart))
  })
}
