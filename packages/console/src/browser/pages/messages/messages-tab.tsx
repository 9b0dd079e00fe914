/** The message browser. Browsing does not consume or delay messages, or mark them as redelivered. */

import type { Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { AddressChoice } from '../../parts/choice.tsx'
import { save } from '../../parts/download.ts'
import { FormLink, openForm } from '../../parts/form/form.tsx'
import { type Column, numberColumn } from '../../parts/list/column.tsx'
import { ROWS_MAX } from '../../parts/list/selection.ts'
import { Table } from '../../parts/list/table.tsx'
import { Name, Tag } from '../../parts/name.tsx'
import { Failure, Loading, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { address, changeQuery } from '../../state/address-bar.ts'
import { ApiError, apiPath, callApi, reasonOf } from '../../state/api.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, counted, countText } from '../../text/amounts.ts'
import { fileName } from '../../text/csv.ts'
import { exactText } from '../../text/exact-json.ts'
import { isSearch, type MessageFilter, messageFilterOf, searchQuery } from '../../text/message-filter.ts'
import { indexOfNumber, messageNumber } from '../../text/message-number.ts'
import { parseStorageQueue } from '../../text/storage-queue-name.ts'
import { durationText } from '../../text/times.ts'
import { deathsOf } from './death-path.ts'
import { MessagePanel } from './message-panel.tsx'
import { headersOf, holderText, type MessageItem, type MessagePage } from './message-shape.ts'
import { MoveForm, usePurposes } from './moves/move-form.tsx'

export function MessagesTab({ queue }: { readonly queue: Queue }): JSX.Element {
  const { query } = address.value
  const wanted = messageFilterOf(query)
  const found = useMessages(queue, wanted)
  const [picked, select] = useState<ReadonlySet<string>>(new Set())
  // Only visible messages count as selected, so that hidden ones are never moved or deleted.
  const selected = found.items.map(({ index }) => String(index)).filter((index) => picked.has(index))
  const [openCount, setOpenCount] = useState(0)
  const purposes = usePurposes(queue)
  const purpose = purposes.find(({ kind }) => kind === openForm())
  const open = query['message']
  const isFetched = found.fetchedAtMs > 0
  return (
    <>
      <Search wanted={wanted} isStream={queue.type === 'stream'} onAgain={found.again} />
      {found.error === undefined ? null : <Failure error={found.error} what="messages" />}
      <div class="bar-line">
        <p class="quiet" aria-live="polite">
          {isFetched ? (
            <>
              {summary(found, wanted, queue)} <At ms={found.fetchedAtMs} />
            </>
          ) : null}
        </p>
        <div class="actions">
          {(queue.messages ?? 0) === 0 && found.items.length === 0
            ? null
            : purposes.map(({ kind, verb }) => (
                <FormLink key={kind} form={kind} onClick={() => setOpenCount(openCount + 1)}>
                  {selected.length === 0 ? `${verb} messages` : `${verb} ${selected.length} selected`}
                </FormLink>
              ))}
          {found.items.length === 0 ? null : <SaveButton key={JSON.stringify(wanted)} queue={queue} wanted={wanted} />}
        </div>
      </div>
      {isFetched ? (
        <List queue={queue} found={found} wanted={wanted} picked={picked} select={select} />
      ) : found.error === undefined ? (
        <Loading />
      ) : null}
      {purpose === undefined || (!isFetched && found.error === undefined) ? null : (
        <MoveForm
          key={purpose.kind}
          queue={queue}
          purpose={purpose}
          selected={selected}
          wanted={wanted}
          isDead={found.items.some(isDeadLetter)}
          openCount={openCount}
          onEnded={found.again}
        />
      )}
      {open === undefined || openForm() !== undefined ? null : <MessagePanel key={open} queue={queue} index={open} />}
    </>
  )
}

interface ListProps {
  readonly queue: Queue
  readonly found: Found
  readonly wanted: MessageFilter
  readonly picked: ReadonlySet<string>
  readonly select: (indexes: ReadonlySet<string>) => void
}

function List({ queue, found, wanted, picked, select }: ListProps): JSX.Element {
  const { path, query } = address.value
  const { items } = found
  const isStream = queue.type === 'stream'
  const hrefOf = (index: number): string => hashOf(path, { ...query, form: undefined, message: String(index) })
  return (
    <>
      {items.length === 0 ? (
        <Notice tone="plain" title={isSearch(wanted) ? 'No matches so far.' : 'No messages.'} />
      ) : (
        <div class="listed">
          <Table
            label="Messages"
            columns={messageColumns({
              items,
              hrefOf,
              isStream,
              areDelayed: parseStorageQueue(queue.name)?.kind === 'delayed',
            })}
            rows={items}
            keyOf={({ index }) => String(index)}
            selected={picked}
            onSelect={isStream ? undefined : select}
          />
        </div>
      )}
      <div class="pages">
        {found.isEnd ? (
          <span class="quiet">End of {isStream ? 'stream' : 'queue'}.</span>
        ) : (
          <button type="button" aria-disabled={found.isBusy} onClick={found.isBusy ? undefined : found.more}>
            {found.isBusy ? 'Loading …' : 'Load more'}
          </button>
        )}
      </div>
    </>
  )
}

function summary({ items, count, scanned }: Found, wanted: MessageFilter, { messages = 0 }: Queue): string {
  const part = count > items.length ? `; the last ${items.length} are shown` : ''
  if (!isSearch(wanted)) return `${countText(count)} of ${counted(Math.max(count, messages), 'message')}${part}, as of`
  return `${countText(scanned)} of ${countText(Math.max(scanned, messages))} searched, ${countText(count)} found${part}, as of`
}

function SaveButton({ queue, wanted }: { readonly queue: Queue; readonly wanted: MessageFilter }): JSX.Element {
  const [word, setWord] = useState('')
  const run = (): void => {
    setWord('Exporting …')
    exportMessages(queue, wanted).then(
      ({ count, isAll }) => setWord(isAll ? '' : `Exported the first ${countText(count)}`),
      (error: unknown) => setWord(reasonOf(error)),
    )
  }
  return (
    <button type="button" title="Download all matching messages as JSON lines" onClick={run}>
      {word === '' ? 'Export all' : word}
    </button>
  )
}

interface SearchProps {
  readonly wanted: MessageFilter
  readonly isStream: boolean
  readonly onAgain: () => void
}

function Search({ wanted, isStream, onAgain }: SearchProps): JSX.Element {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    const changes = Object.fromEntries(
      ['contains', 'key', 'header', 'from'].map((name) => [name, String(form.get(`look-${name}`) ?? '')]),
    )
    if (
      JSON.stringify(changes) ===
      JSON.stringify({ contains: wanted.contains, key: wanted.routingKey, header: wanted.header, from: wanted.from })
    )
      onAgain()
    else changeQuery(changes, true)
  }
  const field = (name: string, label: string, value: string, placeholder: string): JSX.Element => (
    <SearchField name={name} label={label} value={value} placeholder={placeholder} />
  )
  return (
    <form class="search" onSubmit={submit}>
      {field('contains', 'Contains', wanted.contains, 'in body, key, headers')}
      {field('key', 'Routing key', wanted.routingKey, 'exactly')}
      {field('header', 'Header', wanted.header, 'name, or name=value')}
      {field('from', 'From', wanted.from, `${isStream ? 'offset' : 'number'}, or 2026-12-22T14:03Z`)}
      <AddressChoice
        name="order"
        label="Order"
        preset="asc"
        values={[
          ['asc', 'oldest first'],
          ['desc', 'newest first'],
        ]}
      />
      <button type="submit" class="main-action">
        Search
      </button>
    </form>
  )
}

type SearchFieldProps = { readonly [Name in 'name' | 'label' | 'value' | 'placeholder']: string }

/** Updates from the URL without remounting, so that the field keeps the focus after Enter. */
export function SearchField({ name, label, value, placeholder }: SearchFieldProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null)
  useLayoutEffect(() => {
    if (input.current !== null) input.current.value = value
  }, [value])
  return (
    <label class="field">
      {label}
      <input ref={input} name={`look-${name}`} placeholder={placeholder} autocomplete="off" />
    </label>
  )
}

/** The file is built in the browser's memory. */
const MESSAGES_MAX = 20_000
const CHARACTERS_MAX = 100_000_000
/** The API's maximum page size and body size. */
const EXPORT_COUNT = 500
const BODY_BYTES = 1024 ** 2

/**
 * Returns the number of exported messages and whether the export is complete. Larger bodies are truncated, which
 * `payload_bytes` reveals. Rejects with ApiError.
 */
async function exportMessages(
  queue: Queue,
  wanted: MessageFilter,
): Promise<{ readonly count: number; readonly isAll: boolean }> {
  const { vhost, name } = queue
  const lines: string[] = []
  let characters = 0
  let from: string | undefined = startOf(queue, wanted)
  while (from !== undefined && lines.length < MESSAGES_MAX && characters < CHARACTERS_MAX) {
    const query = { from, order: wanted.order, count: EXPORT_COUNT, truncate: BODY_BYTES, ...searchQuery(wanted) }
    const page: MessagePage = await callApi(apiPath('queues', vhost, name, 'messages'), { query, isExact: true })
    for (const { index, exchange, routing_key, properties, payload, payload_encoding, payload_bytes } of page.items) {
      const line = `${exactText({ index, exchange, routing_key, properties, payload, payload_encoding, payload_bytes })}\n`
      lines.push(line)
      characters += line.length
    }
    from = page.end || page.next === null ? undefined : String(page.next)
  }
  save(fileName([name, 'messages'], 'jsonl'), 'application/x-ndjson', lines.join(''))
  return { count: lines.length, isAll: from === undefined }
}

/** The API's `from` for the text in the “From” field. */
function startOf({ type }: Queue, { from }: MessageFilter): string {
  return type === 'stream' ? from : indexOfNumber(from)
}

interface Found {
  /** The most recent `ROWS_MAX` of the `count` results. */
  readonly items: readonly MessageItem[]
  readonly count: number
  readonly scanned: number
  readonly next: number | null
  readonly isEnd: boolean
  readonly isBusy: boolean
  readonly error: ApiError | undefined
  readonly fetchedAtMs: number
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
  fetchedAtMs: 0,
} as const

/** Pages through a queue's messages. The broker scans a limited number per request. */

function useMessages(queue: Queue, wanted: MessageFilter): Found {
  const { vhost, name } = queue
  const [found, setFound] = useState<Omit<Found, 'more' | 'again'>>(NOTHING)
  const [turn, setTurn] = useState(0)
  // Numbers the searches, so that a late response to an earlier search is ignored.
  const search = useRef(0)
  const fetchPage = async (from: string, before: Pick<Found, 'items' | 'count' | 'scanned'>): Promise<void> => {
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
        fetchedAtMs: Date.now(),
      })
    } catch (error) {
      if (isGone()) return
      const failure = error instanceof ApiError ? error : new ApiError(0, String(error))
      setFound((last) => ({ ...last, isBusy: false, error: failure }))
    }
  }
  useEffect(() => {
    setFound((last) => ({ ...last, isBusy: true }))
    void fetchPage(startOf(queue, wanted), NOTHING)
    return () => {
      search.current += 1
    }
  }, [vhost, name, JSON.stringify(wanted), turn])
  return {
    ...found,
    more: () => {
      setFound((last) => ({ ...last, isBusy: true }))
      void fetchPage(String(found.next ?? ''), found)
    },
    again: () => setTurn((count) => count + 1),
  }
}

/** A delayed message is routed when it expires from its exchange's storage queue. */
const DUE: Column<MessageItem> = {
  id: 'due',
  title: 'Due',
  isMain: true,
  cell: ({ expires }) => <At ms={expires ?? undefined} />,
}

const DEATH: Column<MessageItem> = {
  id: 'death',
  title: 'Dead-letter reason',
  cell: (item) => {
    const last = deathsOf(headersOf(item)).at(-1)
    return last === undefined ? null : <Name text={`${last.queue}: ${last.how}`} />
  },
}

const ID: Column<MessageItem> = {
  id: 'id',
  title: 'Message ID',
  cell: ({ properties }) => <Name text={String(properties['message_id'] ?? '')} />,
}

function isDeadLetter(item: MessageItem): boolean {
  return headersOf(item)['x-death'] !== undefined
}

interface Shown {
  readonly items: readonly MessageItem[]
  /** Whether the messages belong to a delayed exchange. */
  readonly areDelayed: boolean
  readonly isStream: boolean
  readonly hrefOf: (index: number) => string
}

/** Omits columns that would be empty for these messages. */
function messageColumns({ items, areDelayed, isStream, hrefOf }: Shown): readonly Column<MessageItem>[] {
  const has = (property: string): boolean => items.some(({ properties }) => properties[property] !== undefined)
  return commonColumns(hrefOf, isStream).flatMap((column) => {
    if (isStream && column.id === 'state') return items.some(isDeadLetter) ? [DEATH] : []
    if (column.id === 'state') return areDelayed ? [DUE] : items.some(isDeadLetter) ? [column, DEATH] : [column]
    if (column.id !== 'type') return [column]
    return [...(has('content_type') ? [column] : []), ...(has('message_id') ? [ID] : [])]
  })
}

function commonColumns(hrefOf: (index: number) => string, isStream: boolean): readonly Column<MessageItem>[] {
  return [
    {
      id: 'index',
      title: isStream ? 'Offset' : 'Number',
      isHead: true,
      cell: ({ index }) => (
        <a class="whole" href={hrefOf(index)}>
          {isStream ? String(index) : messageNumber(index)}
        </a>
      ),
    },
    {
      id: 'state',
      title: 'State',
      cell: ({ state, held_by: holder, due, redelivered }) => (
        <span class="tags">
          {state === 'ready' || state === 'scheduled' ? (
            state
          ) : state === 'unacked' ? (
            <Tag text="unacked" tone="fair" title={holderText(holder)} />
          ) : state === 'delayed' ? (
            <Tag text={`retry in ${durationText(Math.max(0, (due ?? 0) - Date.now()))}`} tone="quiet" />
          ) : (
            <Tag text="dead-lettering" tone="quiet" />
          )}
          {redelivered ? <Tag text="redelivered" tone="quiet" /> : null}
        </span>
      ),
    },
    numberColumn(
      'age',
      'Age',
      ({ arrived }) => (arrived === null ? '–' : durationText(Math.max(0, Date.now() - arrived))),
      { isMain: true },
    ),
    {
      id: 'exchange',
      title: 'Exchange',
      cell: ({ exchange }) => (exchange === '' ? <span class="quiet">default</span> : <Name text={exchange} />),
    },
    { id: 'key', title: 'Routing key', isMain: true, cell: ({ routing_key: key }) => <Name text={key} /> },
    {
      id: 'type',
      title: 'Type',
      cell: ({ properties }) => <Name text={String(properties['content_type'] ?? '')} />,
    },
    {
      id: 'body',
      title: 'Body',
      cell: ({ payload, payload_encoding: encoding }) =>
        encoding === 'string' ? (
          <span class="glimpse">
            <Name text={payload} />
          </span>
        ) : (
          <span class="quiet">binary</span>
        ),
    },
    numberColumn('size', 'Size', ({ payload_bytes: bytes }) => bytesText(bytes)),
  ]
}
