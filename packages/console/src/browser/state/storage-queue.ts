/** Looks up the internal queue that stores messages for a queue or exchange. */

import type { Queue } from '@warren/operations/types'
import { type StorageQueue, storageQueueName } from '../text/storage-queue-name.ts'
import { apiPath, withQuery } from './api.ts'
import type { Page } from './api-types.ts'
import { useLive } from './live.ts'

/** The name filter matches substrings, but the exact name sorts before the names that extend it. */
const SOUGHT_MAX = 20

/** Returns null if the storage queue does not exist, and undefined while loading. */
export function useStorageQueue(vhost: string, storage: StorageQueue | undefined): Queue | null | undefined {
  const path = storage === undefined ? undefined : storageQueuePath(vhost, storage)
  const { value, path: answered } = useLive<Page<Queue>>(path)
  return storage === undefined || value === undefined || answered !== path ? undefined : storageQueueIn(value, storage)
}

/** Queries the list, because fetching a missing queue would log a 404 in the browser. */
function storageQueuePath(vhost: string, storage: StorageQueue): string {
  const query = {
    page: 1,
    page_size: SOUGHT_MAX,
    name: storageQueueName(storage),
    columns: 'name,vhost,messages,message_bytes',
  }
  return withQuery(apiPath('queues', vhost), query)
}

function storageQueueIn({ items }: Page<Queue>, storage: StorageQueue): Queue | null {
  return items.find(({ name }) => name === storageQueueName(storage)) ?? null
}
