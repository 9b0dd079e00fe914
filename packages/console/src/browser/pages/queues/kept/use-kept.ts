/** The queue in which messages are kept for another queue, or for an exchange. */
import { apiPath, withQuery } from '../../../state/api.ts'
import { useLive } from '../../../state/live.ts'
import type { Page, Queue } from '../../../state/shapes.ts'
import { type Keeper, keeperName } from './keeper.ts'

/** Of those with its name in theirs: it stands before all that begin with it. */
const SOUGHT_MAX = 20

/** Null: there is none, for nothing was kept so far; undefined: not known yet. Sought in the list, where that is no error. */
export function useKept(vhost: string, keeper: Keeper | undefined): Queue | null | undefined {
  const name = keeper === undefined ? undefined : keeperName(keeper)
  const query = { page: 1, page_size: SOUGHT_MAX, name, columns: 'name,vhost,messages,message_bytes' }
  const found = useLive<Page<Queue>>(name === undefined ? undefined : withQuery(apiPath('queues', vhost), query)).value
  return found === undefined ? undefined : (found.items.find((queue) => queue.name === name) ?? null)
}
