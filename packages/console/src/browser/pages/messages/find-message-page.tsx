/** Finds a message in all queues of a vhost and in the latest refusals, and shows where it has been. */

import type { FoundRefusal, MessageSearch } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { AddressChoice } from '../../parts/choice.tsx'
import { Section } from '../../parts/facts.tsx'
import { type Column, relevantColumns, textColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, Tag, TextList } from '../../parts/name.tsx'
import { Failure, Loading, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { address, changeQuery } from '../../state/address-bar.ts'
import { ApiError, apiPath, callApi, withQuery } from '../../state/api.ts'
import { hasVhosts } from '../../state/cluster.ts'
import { usableVhosts } from '../../state/permissions.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { visibleText } from '../../text/visible-text.ts'
import { deathText } from './death-path.ts'
import { SearchField } from './messages-tab.tsx'

type FoundMessage = MessageSearch['messages'][number]

const FIELDS = [
  ['message_id', 'Message ID', 'exactly'],
  ['correlation_id', 'Correlation ID', 'exactly'],
  ['header', 'Header', 'name, or name=value'],
] as const

const MQTT_RETAINED_QUEUE = 'amq.mqtt.retained'
const STATES: Readonly<Record<FoundMessage['state'], string>> = {
  ready: 'ready',
  unacked: 'unacknowledged',
  leaving: 'being dead-lettered',
  delayed: 'waiting for a retry',
  scheduled: 'scheduled',
  retained: 'retained',
}

export function FindMessagePage(): JSX.Element {
  const { query } = address.value
  const vhosts = usableVhosts()
  const preset = vhosts.includes('/') ? '/' : (vhosts[0] ?? '/')
  const vhost = query['vhost'] ?? preset
  const criteria = Object.fromEntries(FIELDS.flatMap(([name]) => (query[name] ? [[name, query[name]]] : [])))
  const path = withQuery(apiPath('vhosts', vhost, 'messages'), criteria)
  const [round, setRound] = useState(0)

  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const form = new FormData(event.currentTarget as HTMLFormElement)
    const changes = Object.fromEntries(FIELDS.map(([name]) => [name, String(form.get(`look-${name}`) ?? '')]))
    if (FIELDS.every(([name]) => changes[name] === (query[name] ?? ''))) setRound(round + 1)
    else changeQuery(changes, true)
  }
  return (
    <>
      <header class="page-head">
        <h1>Find a message</h1>
        <div class="actions">
          {hasVhosts.value ? (
            <AddressChoice
              name="vhost"
              label="Virtual host"
              preset={preset}
              values={vhosts.map((name) => [name, `vhost ${visibleText(name)}`] as const)}
            />
          ) : null}
        </div>
      </header>
      <form class="search" onSubmit={submit}>
        {FIELDS.map(([name, label, placeholder]) => (
          <SearchField key={name} name={name} label={label} value={query[name] ?? ''} placeholder={placeholder} />
        ))}
        <button type="submit" class="main-action">
          Find
        </button>
      </form>
      {Object.keys(criteria).length === 0 ? (
        <p class="quiet">Searches all queues that you may read, and the latest nacks and drops. Nothing is consumed.</p>
      ) : (
        <Results key={`${round} ${path}`} vhost={vhost} path={path} />
      )}
    </>
  )
}

/** A search reads every message of the vhost, so it runs once and is not refreshed. */
function Results({ vhost, path }: { readonly vhost: string; readonly path: string }): JSX.Element {
  const [result, setResult] = useState<MessageSearch | ApiError>()
  useEffect(() => {
    const abort = new AbortController()
    void callApi<MessageSearch>(path, { signal: abort.signal }).then(setResult, (error: unknown) => {
      if (error instanceof ApiError) setResult(error)
    })
    return () => abort.abort()
  }, [path])
  if (result === undefined) return <Loading />
  if (result instanceof ApiError) return <Failure error={result} what="search results" />

  const { messages, refusals, skipped, searched } = result
  const lines = skipped.map(({ queue, detail }) => `Skipped ${queue === null ? '' : `queue ${queue}: `}${detail}.`)
  return (
    <>
      <p class="lead quiet" role="status">
        Searched {counted(searched.messages, 'message')} in {counted(searched.queues, 'queue')}, and{' '}
        {counted(searched.refusals, 'refusal')}.
      </p>
      {lines.length === 0 ? null : (
        <Notice tone="fair" title="The search is incomplete.">
          <TextList lines={lines} look="plain" />
        </Notice>
      )}
      <Section title="In queues">
        <Table
          label="In queues"
          columns={relevantColumns(messageColumns(vhost))}
          rows={messages}
          keyOf={({ queue, index }) => `${index} ${queue}`}
          empty="No queue that was searched has the message. An acknowledged message leaves no trace."
        />
      </Section>
      <Section title="Nacks and drops">
        <Table
          label="Nacks and drops"
          columns={relevantColumns(refusalColumns(vhost))}
          rows={refusals}
          keyOf={(row) => String(refusals.indexOf(row))}
          empty="No refusal that was searched names the message."
        />
      </Section>
    </>
  )
}

function labelColumns<Row extends FoundMessage | FoundRefusal>(vhost: string): readonly Column<Row>[] {
  return [
    {
      id: 'exchange',
      title: 'Exchange',
      cell: ({ exchange }) => (
        <ObjectLink to={hashOf(['exchanges', vhost, exchangePart(exchange)])} name={exchangePart(exchange)} />
      ),
    },
    { id: 'routing_key', title: 'Routing key', cell: (row) => <Name text={row.routing_key} /> },
    { id: 'message_id', title: 'Message ID', cell: (row) => <Name text={row.message_id ?? ''} /> },
  ]
}

function messageColumns(vhost: string): readonly Column<FoundMessage>[] {
  const placeOf = ({ queue, index }: FoundMessage): string =>
    queue === MQTT_RETAINED_QUEUE
      ? hashOf(['mqtt-retained'], { vhost })
      : hashOf(['queues', vhost, queue], { tab: 'messages', message: String(index) })
  return [
    { id: 'queue', title: 'Queue', isHead: true, cell: (row) => <ObjectLink to={placeOf(row)} name={row.queue} /> },
    {
      id: 'state',
      title: 'State',
      isMain: true,
      cell: ({ state, due }) => (
        <>
          <Tag text={STATES[state]} />
          {due === null ? null : (
            <div class="quiet">
              until <At ms={due} />
            </div>
          )}
        </>
      ),
    },
    { id: 'time', title: 'Arrived', cell: ({ time }) => <At ms={time} /> },
    {
      id: 'deaths',
      title: 'Dead-letter history',
      isMain: true,
      cell: ({ deaths }) =>
        deaths.map(({ queue, reason, count }) => (
          <div key={`${queue} ${reason}`}>
            <Name text={`${deathText(reason)} in ${queue}${count > 1 ? `, ${count} times` : ''}`} />
          </div>
        )),
    },
    ...labelColumns<FoundMessage>(vhost),
  ]
}

function refusalColumns(vhost: string): readonly Column<FoundRefusal>[] {
  return [
    { id: 'time', title: 'Time', isHead: true, cell: ({ time }) => <At ms={time} /> },
    { id: 'state', title: 'Event', isMain: true, cell: ({ state }) => state },
    {
      id: 'cause',
      title: 'Cause',
      isMain: true,
      cell: ({ cause, meaning }) => (
        <>
          {cause}
          <div class="quiet">{meaning}</div>
        </>
      ),
    },
    {
      id: 'queue',
      title: 'Queue',
      cell: ({ queue }) => (queue === null ? null : <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />),
    },
    ...labelColumns<FoundRefusal>(vhost),
    textColumn('user', 'User'),
  ]
}
