/** Connections grouped by application: the client-provided name without its instance number. */

import type { JSX } from 'preact'
import { belowVhostPath, VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, countColumn, textColumn, trafficColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, ObjectLink, Tag } from '../../parts/name.tsx'
import { address } from '../../state/address-bar.ts'
import { callApi, withQuery } from '../../state/api.ts'
import type { Application, Connection, Page } from '../../state/api-types.ts'
import { hashOf } from '../../text/address.ts'
import { countText } from '../../text/amounts.ts'
import { confirmClose, mayClose } from './close-connections.ts'

/** Stands for unnamed clients in the URL, which omits empty values. */
const UNNAMED = '(none)'
/** The API's maximum page size. */
const CLOSED_MAX = 500

type Named = Pick<Application, 'name' | 'user'>

interface AskedClients {
  /** Empty for unnamed clients. */
  readonly application: string | undefined
  readonly user: string | undefined
}

/** The application and user filters in the URL. */
export function askedClients(): AskedClients {
  const { application, user: of } = address.value.query
  return { application: application === UNNAMED ? '' : application, user: of }
}

export function askedText({ application, user: of }: AskedClients): string {
  const name = application === '' ? 'unnamed clients' : application
  return [name, of].filter((word) => word !== undefined).join(' of ')
}

function connectionsOf({ name, user: of }: Named): string {
  return hashOf(['connections'], { application: name === '' ? UNNAMED : name, user: of })
}

const ALL: readonly Column<Application>[] = [
  textColumn('name', 'Application', {
    fields: ['name', 'user'],
    isHead: true,
    cell: (application) => (
      <ObjectLink to={connectionsOf(application)} name={application.name === '' ? '(unnamed)' : application.name} />
    ),
  }),
  textColumn('user', 'User'),
  {
    id: 'vhosts',
    title: 'Virtual hosts',
    fields: ['vhosts'],
    cell: ({ vhosts }) => <Name text={vhosts.join(', ')} />,
    text: ({ vhosts }) => vhosts.join(' '),
  },
  {
    id: 'clients',
    title: 'Client',
    fields: ['clients'],
    cell: ({ clients }) => <Name text={clients.join(', ')} />,
    text: ({ clients }) => clients.join(' '),
  },
  countColumn('hosts', 'Hosts'),
  countColumn('connections', 'Connections', {
    fields: ['connections', 'blocked'],
    isMain: true,
    cell: ({ connections, blocked }) => (
      <>
        {blocked > 0 ? <Tag text={`${countText(blocked)} blocked`} tone="bad" /> : null} {countText(connections)}
      </>
    ),
  }),
  countColumn('channels', 'Channels'),
  trafficColumn('recv_oct', 'From clients'),
  trafficColumn('send_oct', 'To clients'),
  {
    id: 'close',
    title: '',
    isMain: true,
    cell: (application) =>
      mayClose(application) ? (
        <button type="button" class="plain small" onClick={() => void closeAll(application)}>
          Close all
        </button>
      ) : null,
  },
]

async function closeAll({ name, user: of }: Named): Promise<void> {
  const query = { application: name, user: of, page: 1, page_size: CLOSED_MAX, columns: 'name,user_provided_name,user' }
  const { items } = await callApi<Page<Connection>>(withQuery(belowVhostPath('connections'), query))
  if (items.length > 0) confirmClose(items, () => undefined)
}

export function ApplicationsPage(): JSX.Element {
  return (
    <ListPage<Application>
      dependsOn={['nodes', 'users']}
      noun="application"
      title="Applications"
      path={vhostPath('applications')}
      isPaged
      columns={ALL}
      keyOf={({ name, user: of }) => connectionsOf({ name, user: of })}
      nameOf={({ name }) => name}
      filters={<VhostChoice />}
      actions={
        <a class="button" href={hashOf(['connections'])}>
          All connections
        </a>
      }
      empty={<p>No connections.</p>}
    />
  )
}
