/** Shows why publishes were nacked, messages dropped, and clients disconnected. */

import type { RefusalCauseRow, RefusalReport, RefusalRow } from '@warren/operations/types'
import type { JSX } from 'preact'
import { AddressChoice } from '../../parts/choice.tsx'
import { Section } from '../../parts/facts.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { Icon } from '../../parts/icon.tsx'
import { type Column, countColumn, relevantColumns, textColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, QueueLink, Tag, TextList, type Tone } from '../../parts/name.tsx'
import { Failure, Loading, Notice } from '../../parts/notice.tsx'
import { At } from '../../parts/time.tsx'
import { address, changeQuery } from '../../state/address-bar.ts'
import { useLive } from '../../state/live.ts'
import { exchangePart, hashOf } from '../../text/address.ts'

const DEPENDENCIES = ['nodes', 'vhosts', 'users'] as const

const GROUPS: Readonly<Record<RefusalRow['group'], { readonly text: string; readonly tone: Tone }>> = {
  failure: { text: 'failure', tone: 'bad' },
  defence: { text: 'protection', tone: 'fair' },
  choice: { text: 'setting or request', tone: 'quiet' },
}

const OUTCOMES = [
  ['nacked', 'Nacked'],
  ['dropped', 'Dropped'],
  ['connections_closed', 'Connections closed'],
  ['channels_closed', 'Channels closed'],
  ['consumers_cancelled', 'Consumers cancelled'],
] as const

const CAUSE_COLUMNS: readonly Column<RefusalCauseRow>[] = [
  {
    id: 'cause',
    title: 'Cause',
    isHead: true,
    cell: ({ cause, group }) => (
      <span class="tags">
        <span class="whole">{cause}</span> <Tag {...GROUPS[group]} />
      </span>
    ),
  },
  {
    id: 'remedy',
    title: 'Meaning and remedy',
    isMain: true,
    cell: ({ meaning, remedy }) => (
      <>
        {meaning} <span class="quiet">{remedy}</span>
      </>
    ),
  },
  ...OUTCOMES.map(([id, title]) => countColumn<RefusalCauseRow>(id, title)),
]

const EVENT_COLUMNS: readonly Column<RefusalRow>[] = [
  { id: 'time', title: 'Time', isHead: true, cell: ({ time }) => <At ms={time} /> },
  { id: 'outcome', title: 'Event', isMain: true, cell: ({ outcome }) => outcome },
  countColumn('count', 'Count'),
  {
    id: 'cause',
    title: 'Cause',
    isMain: true,
    cell: ({ cause, detail, remedy }) => (
      <>
        <span title={remedy}>{cause}</span>
        <div class="quiet">{detail === null ? null : <Name text={detail} />}</div>
      </>
    ),
  },
  {
    id: 'queue',
    title: 'Queue',
    cell: ({ vhost, queue }) =>
      vhost === null || queue === null ? <Name text={queue ?? ''} /> : <QueueLink vhost={vhost} name={queue} />,
  },
  {
    id: 'message_id',
    title: 'Latest message',
    cell: ({ exchange, routing_key: key, message_id: id }) =>
      exchange === null ? null : (
        <>
          <Name text={id ?? ''} />
          <div class="quiet">
            <Name text={`${exchangePart(exchange)}: ${key}`} />
          </div>
        </>
      ),
  },
  {
    id: 'connection',
    title: 'Client',
    cell: ({ client_name: name, connection }) => (
      <>
        <Name text={name ?? ''} />
        <div class="quiet">
          <Name text={connection ?? ''} />
        </div>
      </>
    ),
  },
  textColumn('user', 'User'),
  textColumn('vhost', 'Virtual host'),
  textColumn('node', 'Node'),
]

export function RefusalsPage(): JSX.Element {
  const { value: report, error } = useLive<RefusalReport>(vhostPath('refusals'))
  const pending = error === undefined ? <Loading /> : <Failure error={error} what="refusals" />
  return (
    <>
      <header class="page-head">
        <h1>Nacks, drops and disconnects</h1>
        <div class="actions">
          <a class="button" href={hashOf(['find-message'], { vhost: address.value.query['vhost'] })}>
            Find a message
          </a>
          <VhostChoice />
        </div>
      </header>
      {report === undefined ? pending : <Tables report={report} />}
    </>
  )
}

function Tables({ report: { causes, events, warnings } }: { readonly report: RefusalReport }): JSX.Element {
  const names = [...new Set([...causes, ...events].map(({ cause }) => cause))]
  const chosen = names.find((name) => name === address.value.query['cause'])
  const { queue } = address.value.query
  const shown = events.filter(
    (event) => (chosen ?? event.cause) === event.cause && (queue ?? event.queue) === event.queue,
  )
  const choices = [['', 'all causes'] as const, ...names.map((name) => [name, name] as const)]
  return (
    <>
      {warnings.length === 0 ? null : (
        <Notice tone="fair" title="The totals and events are incomplete.">
          <TextList lines={warnings} look="plain" />
        </Notice>
      )}
      <Section title="Totals by cause">
        <Table
          label="Totals by cause"
          columns={CAUSE_COLUMNS}
          rows={causes}
          keyOf={({ cause }) => cause}
          empty="No publish was nacked, no message dropped and no client disconnected since the nodes started."
          dependsOn={DEPENDENCIES}
        />
      </Section>
      <Section
        title="Recent events"
        actions={
          <>
            {queue === undefined ? null : (
              <button type="button" title="Show all" onClick={() => changeQuery({ queue: undefined }, true)}>
                Queue: <Name text={queue} /> <Icon name="close" />
              </button>
            )}
            <AddressChoice name="cause" label="Cause" preset="" values={choices} />
          </>
        }
      >
        <Table
          label="Recent events"
          columns={relevantColumns(EVENT_COLUMNS)}
          rows={shown}
          keyOf={keyOf}
          empty="No events."
          dependsOn={DEPENDENCIES}
        />
      </Section>
    </>
  )
}

function keyOf({ node, cause, outcome, vhost, queue, connection, user, first_time: firstTime }: RefusalRow): string {
  return JSON.stringify([node, cause, outcome, vhost, queue, connection, user, firstTime])
}
