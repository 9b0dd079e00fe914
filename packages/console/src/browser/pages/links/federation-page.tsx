import type { FederationLink } from '@warren/operations/types'
import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, plainColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, ObjectLink, State } from '../../parts/name.tsx'
import { apiPath } from '../../state/api.ts'
import { isPolicymaker } from '../../state/session.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { LinkTabs } from './link-tabs.tsx'

const nameOf = ({ exchange, queue }: FederationLink): string => exchange ?? queue ?? ''

const ALL: readonly Column<FederationLink>[] = [
  {
    id: 'name',
    title: 'Local exchange or queue',
    isHead: true,
    cell: (link) => (
      <ObjectLink
        to={
          link.type === 'exchange'
            ? hashOf(['exchanges', link.vhost, exchangePart(nameOf(link))])
            : hashOf(['queues', link.vhost, nameOf(link)])
        }
        name={nameOf(link)}
      />
    ),
    text: nameOf,
  },
  plainColumn('type', 'Kind'),
  plainColumn('vhost', 'Vhost'),
  textColumn('upstream', 'Upstream', { fields: [], isMain: true }),
  { id: 'uri', title: 'Address', cell: ({ uri }) => <Name text={uri} />, text: ({ uri }) => uri },
  textColumn('status', 'State', {
    fields: [],
    isMain: true,
    cell: ({ status }) => <State state={status === 'error' ? 'failed' : status} />,
  }),
  {
    id: 'error',
    title: 'Error',
    cell: ({ error = '' }) => <Name text={error} />,
    text: ({ error }) => error,
  },
  plainColumn('node', 'Node'),
  { id: 'restart', title: '', cell: (link) => <Restart link={link} /> },
]

function Restart({ link: { vhost, id, node } }: { readonly link: FederationLink }): JSX.Element | null {
  if (!isPolicymaker.value) return null
  const path = apiPath('federation-links', 'vhost', vhost, id, node, 'restart')
  return <ActionButton label="Restart" isSmall method="DELETE" path={path} />
}

export function FederationPage(): JSX.Element {
  return (
    <>
      <LinkTabs />
      <ListPage<FederationLink>
        noun="link"
        title="Federation"
        path={vhostPath('federation-links')}
        columns={ALL}
        keyOf={({ id, node }) => `${id} ${node}`}
        nameOf={(link) => `${nameOf(link)} ${link.upstream}`}
        filters={<VhostChoice />}
        empty={
          <p>
            No federation links. Add the other cluster under “Upstreams”, then set federation-upstream or
            federation-upstream-set in a policy that matches the queues and exchanges to federate.
          </p>
        }
      />
    </>
  )
}
