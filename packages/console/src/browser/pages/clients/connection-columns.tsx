import type { JSX } from 'preact'
import type { Column } from '../../parts/list/column.ts'
import { countColumn, nameColumn, stateColumn, textColumn, trafficColumn } from '../../parts/list/common-columns.tsx'
import { Name, ObjectLink, State } from '../../parts/name.tsx'
import { At } from '../../parts/time.tsx'
import type { Connection } from '../../state/api-types.ts'
import { hashOf } from '../../text/address.ts'

export function connectionKey({ name }: { readonly name: string }): string {
  return hashOf(['connections', name])
}

/** The client-provided name, followed by the socket addresses. */
export function ConnectionName({ connection }: { readonly connection: Connection }): JSX.Element {
  const { name, user_provided_name: own } = connection
  if (own === undefined || own === '') return <ObjectLink to={connectionKey(connection)} name={name} />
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
export function ConnectionState({ connection }: { readonly connection: Connection }): JSX.Element {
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

/** Returns the client library, such as `amqplib 0.10.3`. */
export function libraryOf({ client_properties: properties = {} }: Connection): string {
  return [properties['product'], properties['version']].filter((word) => typeof word === 'string').join(' ')
}

export const CONNECTION_COLUMNS: readonly Column<Connection>[] = [
  nameColumn<Connection>(connectionKey, {
    fields: ['name', 'user_provided_name'],
    cell: (connection) => <ConnectionName connection={connection} />,
  }),
  textColumn('user', 'User'),
  textColumn('vhost', 'Vhost'),
  textColumn('node', 'Node'),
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
  countColumn('channels', 'Channels', { isMain: true }),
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
