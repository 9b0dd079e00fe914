/** The queue in which messages are kept for another queue, or for an exchange. */
import { apiPath, ask, withQuery } from '../../../state/api.ts'
import { useLive } from '../../../state/live.ts'
import type { Page, Queue } from '../../../state/shapes.ts'
import { type Keeper, keeperName } from './keeper.ts'

/** Of those with its name in theirs: it stands before all that begin with it. */
const SOUGHT_MAX = 20

/** Null: there is none, for nothing was kept so far; undefined: not known yet. */
export function useKept(vhost: string, keeper: Keeper | undefined): Queue | null | undefined {
  const path = keeper === undefined ? undefined : keptPath(vhost, keeper)
  const { value, path: answered } = useLive<Page<Queue>>(path)
  return keeper === undefined || value === undefined || answered !== path ? undefined : keptIn(value, keeper)
}

/** How many messages are kept now. Rejects with ApiError. */
export async function countKept(vhost: string, keeper: Keeper): Promise<number> {
  return keptIn(await ask<Page<Queue>>(keptPath(vhost, keeper)), keeper)?.messages ?? 0
}

/** Sought in the list, where it is no error that there is none. */
function keptPath(vhost: string, keeper: Keeper): string {
  const query = {
    page: 1,
    page_size: SOUGHT_MAX,
    name: keeperName(keeper),
    columns: 'name,vhost,messages,message_bytes',
  }
  return withQuery(apiPath('queues', vhost), query)
}

function keptIn({ items }: Page<Queue>, keeper: Keeper): Queue | null {
  return items.find(({ name }) => name === keeperName(keeper)) ?? null
}
