/** The connection list and a connection’s page. */

import type { Counted } from '@warren/operations/types'
import type { JSX } from 'preact'
import { Chart } from '../../parts/chart/chart.tsx'
import { historyQuery, RangeChoice, rangeOf, rateSeries } from '../../parts/chart/history.tsx'
import { Arguments, Facts, Section } from '../../parts/facts.tsx'
import { belowVhostPath, VhostChoice } from '../../parts/form/vhost-choice.tsx'
import { Icon } from '../../parts/icon.tsx'
import {
  type Column,
  columnsQuery,
  countColumn,
  nameColumn,
  relevantColumns,
  stateColumn,
  textColumn,
  trafficColumn,
} from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Table } from '../../parts/list/table.tsx'
import { Name, ObjectLink, State, Tag } from '../../parts/name.tsx'
import { LoadState } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { address, changeQuery, go } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import { type Channel, type Connection, UNKNOWN_RATES } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { bytesText, countText, trafficText } from '../../text/amounts.ts'
import { askedClients, askedText } from './applications-page.tsx'
import { CHANNEL_COLUMNS, channelKey } from './channels-page.tsx'
import { confirmClose, mayClose } from './close-connections.ts'

function connectionKey({ name }: { readonly name: string }): string {
  return hashOf(['connections', name])
}

/** The name that the client has chosen: its connection name, MQTT client id or AMQP 1.0 container id. */
function ownName({ user_provided_name: own, protocol_details: details }: Connection): string | undefined {
  return [own, details?.['client_id'], details?.['container_id']].find(
    (name): name is string => typeof name === 'string' && name !== '',
  )
}

/** The client's own name, followed by the socket addresses. */
function ConnectionName({ connection }: { readonly connection: Connection }): JSX.Element {
  const { name } = connection
  const own = ownName(connection)
  if (own === undefined) return <ObjectLink to={connectionKey(connection)} name={name} />
  return (
    <>
      <ObjectLink to={connectionKey(connection)} name={own} />
      <small class="quiet">
        <Name text={name} />
      </small>
    </>
  )
}

/** Includes the start time and reason for a blocked connection. */
function ConnectionState({ connection }: { readonly connection: Connection }): JSX.Element {
  const { state, blocked_since: since, blocked_reason: reason } = connection
  if (since === undefined) return <State state={state} />
  return (
    <>
      <State state={state} />{' '}
      <small class="quiet">
        since <At ms={since} />, {reason}
      </small>
    </>
  )
}

function ConnectionUser({ connection }: { readonly connection: Connection }): JSX.Element {
  return (
    <>
      <Name text={connection.user ?? ''} />
      {connection.old_password === true ? (
        <>
          {' '}
          <Tag text="old password" tone="fair" title="The client logged in with a password that has been replaced" />
        </>
      ) : null}
    </>
  )
}

/** Returns the client library, such as `amqplib 0.10.3`. */
export function libraryOf({ client_properties: properties = {} }: Connection): string {
  return [properties['product'], properties['version']].filter((word) => typeof word === 'string').join(' ')
}

const CONNECTION_COLUMNS: readonly Column<Connection>[] = [
  nameColumn<Connection>(connectionKey, {
    fields: ['name', 'user_provided_name', 'protocol_details.client_id', 'protocol_details.container_id'],
    cell: (connection) => <ConnectionName connection={connection} />,
  }),
  textColumn<Connection>('user', 'User', {
    fields: ['user', 'old_password'],
    cell: (connection) => <ConnectionUser connection={connection} />,
  }),
  textColumn('vhost', 'Vhost'),
  textColumn('node', 'Node'),
  textColumn('protocol', 'Protocol'),
  stateColumn({
    fields: ['state', 'blocked_since', 'blocked_reason'],
    cell: (connection) => <ConnectionState connection={connection} />,
  }),
  {
    id: 'library',
    title: 'Client',
    fields: ['client_properties.product', 'client_properties.version'],
    cell: (connection) => <Name text={libraryOf(connection)} />,
    text: libraryOf,
  },
  {
    id: 'tls',
    title: 'TLS',
    fields: ['ssl'],
    sort: 'ssl',
    isExtra: true,
    cell: ({ ssl }) => (ssl === true ? 'yes' : 'no'),
    text: ({ ssl }) => ssl,
  },
  countColumn('channels', 'Channels'),
  trafficColumn('recv_oct', 'From client'),
  trafficColumn('send_oct', 'To client'),
  {
    id: 'since',
    title: 'Connected',
    fields: ['connected_at'],
    sort: 'connected_at',
    isNumber: true,
    cell: ({ connected_at: ms }) => <At ms={ms} />,
    text: ({ connected_at: ms }) => (ms === undefined ? undefined : new Date(ms).toISOString()),
  },
]

export function ConnectionsPage(): JSX.Element {
  const asked = askedClients()
  const { old_password: oldPassword } = address.value.query
  return (
    <ListPage<Connection>
      dependsOn={['nodes', 'users']}
      noun="connection"
      title="Connections"
      path={withQuery(belowVhostPath('connections'), { ...asked, old_password: oldPassword })}
      isPaged
      columns={CONNECTION_COLUMNS}
      keyOf={connectionKey}
      nameOf={({ name }) => name}
      filters={
        <>
          <VhostChoice />
          {asked.application === undefined && asked.user === undefined ? null : (
            <button
              type="button"
              title="Show all"
              onClick={() => changeQuery({ application: undefined, user: undefined, page: undefined }, true)}
            >
              Filter: <Name text={askedText(asked)} /> <Icon name="close" />
            </button>
          )}
          {oldPassword === 'true' ? (
            <button
              type="button"
              title="Show all"
              onClick={() => changeQuery({ old_password: undefined, page: undefined }, true)}
            >
              Filter: old password <Icon name="close" />
            </button>
          ) : null}
        </>
      }
      actions={
        <a class="button" href={hashOf(['applications'])}>
          By application
        </a>
      }
      fields={['user']}
      bulk={(connections, clear) =>
        !connections.every(mayClose) ? null : (
          <button type="button" class="danger" onClick={() => confirmClose(connections, clear)}>
            Close
          </button>
        )
      }
      empty={<p>No connections. AMQP clients can connect to any node.</p>}
    />
  )
}

export function ConnectionPage({ name }: { readonly name: string }): JSX.Element {
  const path = withQuery(apiPath('connections', name), { ...historyQuery(['data_rates'], rangeOf()), ...UNKNOWN_RATES })
  const { value: connection, error } = useLive<Connection>(path)
  const columns = relevantColumns(CHANNEL_COLUMNS)
  const channels = useLive<readonly Channel[]>(
    withQuery(apiPath('connections', name, 'channels'), columnsQuery(columns)),
  )
  return (
    <>
      <PageHead
        above={['Connections', hashOf(['connections'])]}
        name={(connection && ownName(connection)) ?? name}
        actions={
          connection === undefined || !mayClose(connection) ? null : (
            <button
              type="button"
              class="danger"
              onClick={() => confirmClose([connection], () => go(hashOf(['connections'])))}
            >
              Close
            </button>
          )
        }
        tags={connection === undefined ? null : <ConnectionState connection={connection} />}
      />
      <LoadState value={connection} error={error} what={`connection ${name}`} />
      {connection === undefined ? null : (
        <>
          <div class="charts">
            <RangeChoice />
            <Chart title="Bytes per second" series={trafficOf(connection)} text={trafficText} />
          </div>
          <div class="columns">
            <Section title="Connection">
              <ConnectionFacts connection={connection} />
            </Section>
            <Section title="Client properties">
              <Arguments table={connection.client_properties} />
            </Section>
          </div>
          <Section title="Channels">
            <LoadState {...channels} what="channels" />
            {channels.value === undefined ? null : (
              <Table
                label="Channels"
                columns={columns}
                rows={channels.value}
                keyOf={channelKey}
                empty="None."
                dependsOn={[]}
              />
            )}
          </Section>
        </>
      )}
    </>
  )
}

function trafficOf(connection: Connection) {
  return rateSeries(connection as unknown as Counted, [
    ['recv_oct', 'from client', 1],
    ['send_oct', 'to client', 2],
  ])
}

const PROTOCOL_FACTS = {
  client_id: 'Client ID',
  clean_sess: 'Clean session',
  will_msg: 'Will message',
  subscriptions: 'Subscriptions',
  session_id: 'Session ID',
  container_id: 'Container ID',
}

function protocolFacts({ protocol_details: details = {}, vhost = '' }: Connection): readonly [string, JSX.Element][] {
  return Object.entries(PROTOCOL_FACTS).flatMap(([field, title]) => {
    const value = details[field]
    const text = typeof value === 'boolean' ? (value ? 'yes' : 'no') : String(value)
    if (value === undefined) return []
    const link = field === 'client_id' && <ObjectLink to={hashOf(['mqtt', vhost, text])} name={text} />
    return [[title, link || <Name key={field} text={text} />]]
  })
}

function ConnectionFacts({ connection }: { readonly connection: Connection }): JSX.Element {
  const { ssl, ssl_protocol: protocol, ssl_cipher: cipher, timeout, channels, channel_max: most } = connection
  return (
    <Facts
      facts={[
        ['Address', <Name key="a" text={connection.name} />],
        ['User', <ConnectionUser key="u" connection={connection} />],
        ['Virtual host', connection.vhost],
        ['Node', connection.process ?? connection.node],
        ['Connected', <At key="c" ms={connection.connected_at} />],
        ['Protocol', connection.protocol],
        ...protocolFacts(connection),
        ['Client', libraryOf(connection)],
        ['TLS', ssl === true ? `${protocol ?? ''} ${cipher ?? ''}` : 'none'],
        ['Authentication', connection.auth_mechanism],
        ['Heartbeat', timeout === 0 ? 'none' : `every ${timeout} s`],
        ['Channels', `${countText(channels)} of ${most === 0 ? '65,535' : countText(most)}`],
        ['Frame max', bytesText(connection.frame_max)],
        ['Received', bytesText(connection.recv_oct)],
        ['Sent', bytesText(connection.send_oct)],
      ]}
    />
  )
}
