/** MQTT sessions and retained messages. */
import type { MqttRetainedRow, MqttSessionRow } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Count } from '../../parts/amount.tsx'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import {
  type Column,
  countColumn,
  nameColumn,
  numberColumn,
  plainColumn,
  textColumn,
} from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { ObjectLink, Tag } from '../../parts/name.tsx'
import { At } from '../../parts/time.tsx'
import { address } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { confirmDeleteSession, expiryText, sessionState } from './mqtt-details.tsx'

type Named = { readonly vhost: string; readonly name: string }

function deleteColumn<Row extends Named>(
  confirm: (row: Row) => void,
  exists: (row: Row) => boolean = () => true,
): Column<Row> {
  return {
    id: 'delete',
    title: '',
    isMain: true,
    cell: (row) =>
      isAdministrator.value && exists(row) ? (
        <button type="button" class="plain small" onClick={() => confirm(row)}>
          Delete
        </button>
      ) : null,
  }
}

const SESSION_COLUMNS: readonly Column<MqttSessionRow>[] = [
  nameColumn(({ vhost, name }) => hashOf(['mqtt', vhost, name]), {
    title: 'Client ID',
    fields: ['name', 'vhost', 'connection', 'queue'],
  }),
  plainColumn('vhost', 'Vhost'),
  textColumn('user', 'User'),
  {
    id: 'connected',
    title: 'State',
    fields: ['connection'],
    sort: 'connected',
    isMain: true,
    cell: (row) =>
      row.connection === null ? (
        <Tag text={sessionState(row)} />
      ) : (
        <ObjectLink to={hashOf(['connections', row.connection])} name="connected" />
      ),
    text: sessionState,
  },
  { id: 'expiry', title: 'Expires', fields: ['expiry', 'queue'], sort: 'expiry', cell: expiryText, text: expiryText },
  {
    id: 'queue',
    title: 'Queue',
    fields: ['queue'],
    cell: ({ vhost, queue }) =>
      queue === null ? null : <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />,
    text: ({ queue }) => queue ?? '',
  },
  countColumn('subscriptions', 'Subscriptions'),
  numberColumn('backlog', 'Backlog', ({ messages_ready: count }) => <Count of={count} />, {
    fields: ['messages_ready'],
    isMain: true,
    text: ({ messages_ready: count }) => count,
  }),
  countColumn('messages_unacknowledged', 'Unacked'),
  deleteColumn<MqttSessionRow>(confirmDeleteSession, (row) => sessionState(row) !== 'ended'),
]

const RETAINED_COLUMNS: readonly Column<MqttRetainedRow>[] = [
  nameColumn(({ vhost, name }) => hashOf(['mqtt-retained', vhost, name]), {
    title: 'Topic',
    fields: ['name', 'vhost'],
  }),
  plainColumn('vhost', 'Vhost'),
  countColumn('qos', 'QoS'),
  countColumn('payload_bytes', 'Payload bytes'),
  timeColumn('arrived', 'Published'),
  timeColumn('expires', 'Expires'),
  deleteColumn(({ vhost, name }) =>
    confirmAction({
      title: `Delete the retained message of ${name}?`,
      vhost,
      lines: ['New subscribers will no longer receive it. Current subscribers will not be notified.'],
      button: 'Delete message',
      steps: [checkedDeleteStep(name, apiPath('mqtt', 'retained', vhost, name))],
    }),
  ),
]

function timeColumn(id: 'arrived' | 'expires', title: string): Column<MqttRetainedRow> {
  const text = (row: MqttRetainedRow): string => (row[id] === null ? '' : new Date(row[id]).toISOString())
  return { id, title, fields: [id], sort: id, cell: (row) => (row[id] === null ? 'never' : <At ms={row[id]} />), text }
}

function keyOf({ vhost, name }: Named): string {
  return JSON.stringify([vhost, name])
}

function MqttTabs(): JSX.Element | null {
  const here = address.value.path[0]
  const tab = (to: string, title: string): JSX.Element => (
    <a href={hashOf([to])} aria-current={to === here ? 'page' : undefined}>
      {title}
    </a>
  )
  return isAdministrator.value ? (
    <nav class="tabs" aria-label="MQTT">
      {tab('mqtt', 'Sessions')}
      {tab('mqtt-retained', 'Retained messages')}
    </nav>
  ) : null
}

/** A search also finds clients whose clean session has ended. */
export function MqttSessionsPage(): JSX.Element {
  const isSearch = (address.value.query['name'] ?? '') !== ''
  return (
    <>
      <MqttTabs />
      <ListPage<MqttSessionRow>
        dependsOn={['nodes', 'vhosts', 'users']}
        noun="session"
        title="MQTT sessions"
        path={withQuery(vhostPath('mqtt', 'sessions'), { ended: isSearch ? 'true' : undefined })}
        isPaged
        columns={SESSION_COLUMNS}
        keyOf={keyOf}
        nameOf={({ name }) => name}
        filters={<VhostChoice />}
        empty={<p>No MQTT sessions. A session holds the subscriptions and undelivered messages of one client ID.</p>}
      />
    </>
  )
}

export function MqttRetainedPage(): JSX.Element {
  return (
    <>
      <MqttTabs />
      <ListPage<MqttRetainedRow>
        noun="topic"
        title="Retained messages"
        path={vhostPath('mqtt', 'retained')}
        isPaged
        columns={RETAINED_COLUMNS}
        keyOf={keyOf}
        nameOf={({ name }) => name}
        filters={<VhostChoice />}
        empty={<p>No retained messages. The retained message of an MQTT topic is sent to each new subscriber.</p>}
      />
    </>
  )
}
