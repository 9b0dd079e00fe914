/** The pages of one MQTT session and of one retained message. */
import type { MqttRetainedMessage, MqttSessionDetails, MqttSessionRow, ObjectName } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Count } from '../../parts/amount.tsx'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Facts, Section, Stats } from '../../parts/facts.tsx'
import { IfComplete } from '../../parts/gaps.tsx'
import { type Column, countColumn, textColumn } from '../../parts/list/column.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, Tag } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import type { Table as Fields } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { Body, PART_BYTES } from '../messages/message-panel.tsx'

export function sessionState({ connection, queue }: MqttSessionRow): 'connected' | 'offline' | 'ended' {
  if (connection !== null) return 'connected'
  return queue === null ? 'ended' : 'offline'
}

export function expiryText({ queue, expiry }: MqttSessionRow): string {
  if (queue === null || expiry === 0) return 'on disconnect'
  return expiry === null ? 'never' : `${durationText(expiry * 1000)} after disconnect`
}

export function confirmDeleteSession({ vhost, name }: ObjectName): void {
  confirmAction({
    title: `Delete session ${name}?`,
    vhost,
    button: 'Delete session',
    steps: [checkedDeleteStep(name, apiPath('mqtt', 'sessions', vhost, name))],
  })
}

type Item<Field extends 'filters' | 'in_flight' | 'waiting'> = MqttSessionDetails[Field][number]

const FILTER_COLUMNS: readonly Column<Item<'filters'>>[] = [
  textColumn('filter', 'Topic filter', { isHead: true }),
  countColumn('qos', 'QoS', { isMain: true }),
  {
    id: 'options',
    title: 'Options',
    cell: ({ no_local, retain_as_published, subscription_id: id }) =>
      [no_local && 'no local', retain_as_published && 'retain as published', id !== null && `identifier ${id}`]
        .filter(Boolean)
        .join(', '),
  },
]
const IN_FLIGHT_COLUMNS: readonly Column<Item<'in_flight'>>[] = [
  textColumn('packet_id', 'Packet ID', { isHead: true }),
  textColumn('awaits', 'Waiting for', { isMain: true }),
]
const WAITING_COLUMNS: readonly Column<Item<'waiting'> & { readonly position: number }>[] = [
  textColumn('topic', 'Topic', { isHead: true, cell: ({ topic }) => <Name text={topic ?? '(paged out)'} /> }),
  countColumn('qos', 'QoS', { isMain: true }),
  countColumn('bytes', 'Size', { cell: ({ bytes }) => bytesText(bytes) }),
]

export function MqttSessionPage({ vhost, name }: ObjectName): JSX.Element {
  const { value, error } = useLive<MqttSessionDetails>(apiPath('mqtt', 'sessions', vhost, name))
  const session = error?.status === 404 ? undefined : value
  const state = session && sessionState(session)
  return (
    <>
      <PageHead
        above={['MQTT sessions', hashOf(['mqtt'])]}
        name={name}
        tags={state === undefined ? null : <Tag text={state} tone={state === 'connected' ? 'good' : 'quiet'} />}
        actions={
          !isAdministrator.value || state === undefined || state === 'ended' ? null : (
            <button type="button" class="danger" onClick={() => confirmDeleteSession({ vhost, name })}>
              Delete
            </button>
          )
        }
      />
      <LoadState value={session} error={error} what={`MQTT session ${name}`} />
      {session === undefined ? null : <SessionDetails session={session} />}
    </>
  )
}

function SessionDetails({ session }: { readonly session: MqttSessionDetails }): JSX.Element {
  const { vhost, queue, connection, last_disconnect: last, receive_maximum: most, waiting } = session
  const messages = queue === null ? undefined : hashOf(['queues', vhost, queue], { tab: 'messages' })
  return (
    <>
      <Stats
        stats={[
          { name: 'Subscriptions', value: <Count of={session.filters.length} /> },
          { name: 'Waiting', value: <Count of={session.messages_waiting ?? undefined} /> },
          {
            name: 'In flight',
            value: <Count of={session.messages_unacknowledged} />,
            note: most === null ? undefined : `Receive Maximum ${most}`,
          },
        ]}
      />
      <div class="columns">
        <Section title="Session">
          <Facts
            facts={[
              ['Virtual host', vhost],
              ['User', session.user],
              ['Node', session.node],
              ['Connection', connection && <ObjectLink to={hashOf(['connections', connection])} name={connection} />],
              ['Queue', queue && <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />],
              ['Expires', expiryText(session)],
            ]}
          />
        </Section>
        <Section title="Last disconnect">
          {last === null ? (
            <IfComplete what="disconnects">
              <p class="quiet">None recorded.</p>
            </IfComplete>
          ) : (
            <Facts
              facts={[
                ['Reason', last.reason],
                ['Time', last.at === null ? 'unknown' : <At ms={last.at} />],
                ['Node', last.node],
                ['Connection', last.connection],
              ]}
            />
          )}
        </Section>
      </div>
      <Section title="Subscriptions">
        <Table
          label="Subscriptions"
          columns={FILTER_COLUMNS}
          rows={session.filters}
          keyOf={({ filter }) => filter}
          empty="None."
        />
      </Section>
      <div class="columns">
        <Section title="Waiting messages" actions={messages && <a href={messages}>Browse the queue</a>}>
          <Table
            label="Waiting messages"
            columns={WAITING_COLUMNS}
            rows={waiting.map((message, position) => ({ ...message, position }))}
            keyOf={({ position }) => String(position)}
            empty={queue === null ? 'None.' : 'A persistent session stores its waiting messages in its queue.'}
          />
        </Section>
        <Section title="In-flight messages">
          <Table
            label="In-flight messages"
            columns={IN_FLIGHT_COLUMNS}
            rows={session.in_flight}
            keyOf={({ packet_id: id }) => String(id)}
            empty="None."
          />
        </Section>
      </div>
    </>
  )
}

export function MqttRetainedMessagePage({ vhost, name }: ObjectName): JSX.Element {
  const [isWhole, setWhole] = useState(false)
  const path = apiPath('mqtt', 'retained', vhost, name)
  const { value: message, error } = useLive<Omit<MqttRetainedMessage, 'properties'> & { readonly properties: Fields }>(
    withQuery(path, { encoding: 'base64', truncate: isWhole ? undefined : String(PART_BYTES) }),
    false,
  )
  return (
    <>
      <PageHead above={['Retained messages', hashOf(['mqtt-retained'])]} name={name} />
      <LoadState value={message} error={error} what={`retained message ${name}`} />
      {message === undefined ? null : (
        <Section title="Retained message">
          <Facts
            facts={[
              ['Virtual host', vhost],
              ['QoS', message.qos],
              ['Size', bytesText(message.payload_bytes)],
              ['Published', <At key="at" ms={message.arrived} />],
              ['Expires', message.expires === null ? 'never' : <At ms={message.expires} />],
            ]}
          />
          <Body
            message={message}
            rawPath={withQuery(path, { raw: '' })}
            onWhole={isWhole ? undefined : () => setWhole(true)}
          />
        </Section>
      )}
    </>
  )
}
