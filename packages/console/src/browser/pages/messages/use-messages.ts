/** Pages through a queue's messages. The broker scans a limited number per request. */

import { useEffect, useRef, useState } from 'preact/hooks'
import { ROWS_MAX } from '../../parts/list/selection.ts'
import { ApiError, apiPath, callApi } from '../../state/api.ts'
import { type MessageFilter, searchQuery } from '../../text/message-filter.ts'
import type { MessageItem, MessagePage } from './message-shape.ts'

export interface Found {
  /** The most recent `ROWS_MAX` of the `count` results. */
  readonly items: readonly MessageItem[]
  readonly count: number
  readonly scanned: number
  readonly next: number | null
  readonly isEnd: boolean
  readonly isBusy: boolean
  readonly error: ApiError | undefined
  readonly seenAtMs: number
  /** Loads the next page. */
  more(): void
  again(): void
}

const COUNT = 50
const SHOWN_BYTES = 200
const NOTHING = {
  items: [],
  count: 0,
  scanned: 0,
  next: null,
  isEnd: false,
  isBusy: true,
  error: undefined,
  seenAtMs: 0,
} as const

export function useMessages({ vhost, name }: { vhost: string; name: string }, wanted: MessageFilter): Found {
  const [found, setFound] = useState<Omit<Found, 'more' | 'again'>>(NOTHING)
  const [turn, setTurn] = useState(0)
  // Numbers the searches, so that a late response to an earlier search is ignored.
  const search = useRef(0)
  const look = async (from: string, before: Pick<Found, 'items' | 'count' | 'scanned'>): Promise<void> => {
    const own = search.current
    const isGone = (): boolean => search.current !== own
    const query = {
      from: from === '' ? undefined : from,
      order: wanted.order,
      count: COUNT,
      truncate: SHOWN_BYTES,
      ...searchQuery(wanted),
    }
    try {
      const page = await callApi<MessagePage>(apiPath('queues', vhost, name, 'messages'), { query, isExact: true })
      if (isGone()) return
      setFound({
        items: [...before.items, ...page.items].slice(-ROWS_MAX),
        count: before.count + page.items.length,
        scanned: before.scanned + page.scanned,
        next: page.next,
        isEnd: page.end,
        isBusy: false,
        error: undefined,
        seenAtMs: Date.now(),
      })
    } catch (error) {
      if (isGone()) return
      const failure = error instanceof ApiError ? error : new ApiError(0, String(error))
      setFound((last) => ({ ...last, isBusy: false, error: failure }))
    }
  }
  useEffect(() => {
    setFound((last) => ({ ...last, isBusy: true }))
    void look(wanted.from, NOTHING)
    return () => {
      search.current += 1
    }
  }, [vhost, name, JSON.stringify(wanted), turn])
  return {
    ...found,
    more: () => {
      setFound((last) => ({ ...last, isBusy: true }))
      void look(String(found.next ?? ''), found)
    },
    again: () => setTurn((count) => count + 1),
  }
}
