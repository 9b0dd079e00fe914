/** Looks up the internal queue that stores messages for a queue or exchange. */
import { apiPath, ask, withQuery } from './api.ts'
import { useLive } from './live.ts'
import type { Page, Queue } from './api-types.ts'
import { type Keeper, keeperName } from '../text/storage-queue-name.ts'

/** The name filter matches substrings, but the exact name sorts before the names that extend it. */
const SOUGHT_MAX = 20

/** Returns null if the storage queue does not exist, and undefined while loading. */
export function useKept(vhost: string, keeper: Keeper | undefined): Queue | null | undefined {
  const path = keeper === undefined ? undefined : keptPath(vhost, keeper)
  const { value, path: answered } = useLive<Page<Queue>>(path)
  return keeper === undefined || value === undefined || answered !== path ? undefined : keptIn(value, keeper)
}

/** Counts the stored messages. Rejects with ApiError. */
export async function countKept(vhost: string, keeper: Keeper): Promise<number> {
  return keptIn(await ask<Page<Queue>>(keptPath(vhost, keeper)), keeper)?.messages ?? 0
}

/** Queries the list, because fetching a missing queue would log a 404 in the browser. */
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
