import type { JSX } from 'preact'
import { VhostChoice } from '../../parts/form/vhost-choice.tsx'
import { Icon } from '../../parts/icon.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name } from '../../parts/name.tsx'
import { address, changeQuery } from '../../state/address-bar.ts'
import { apiPath, withQuery } from '../../state/api.ts'
import type { Connection } from '../../state/api-types.ts'
import { hashOf } from '../../text/address.ts'
import { askedClients, askedText } from './applications-page.tsx'
import { confirmClose, mayClose } from './close-connections.ts'
import { CONNECTION_COLUMNS, connectionKey } from './connection-columns.tsx'

/** The API path of the connections or channels in the selected vhost, or in all vhosts. */
export function clientsPath(what: string): string {
  const vhost = address.value.query['vhost']
  return vhost === undefined ? apiPath(what) : apiPath('vhosts', vhost, what)
}

export function ConnectionsPage(): JSX.Element {
  const asked = askedClients()
  return (
    <ListPage<Connection>
      noun="connection"
      title="Connections"
      path={withQuery(clientsPath('connections'), { ...asked })}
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
