import type { FederationLink } from '@warren/operations/types'
import type { JSX } from 'preact'
import { ActionButton } from '../../parts/action-button.tsx'
import { Count, PerSecond } from '../../parts/amount.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { type Column, numberColumn, plainColumn, textColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, ObjectLink, State } from '../../parts/name.tsx'
import { apiPath, withQuery } from '../../state/api.ts'
import { rateOrZero, UNKNOWN_RATES } from '../../state/api-types.ts'
import { isPolicymaker } from '../../state/session.ts'
import { exchangePart, hashOf } from '../../text/address.ts'
import { LinkTabs } from './link-tabs.tsx'

const nameOf = ({ exchange, queue }: FederationLink): string => exchange ?? queue ?? ''

const problemOf = ({ error, blocked_reason: blockage }: FederationLink): string => error ?? blockage ?? ''

function stateOf({ status, blocked_reason: blockage }: FederationLink): string {
  if (status === 'error') return 'failed'
  return blockage === undefined ? status : 'blocked'
}

/** A counter of a running link, since it last connected. */
function trafficColumn(counter: 'confirm' | 'nack', title: string): Column<FederationLink> {
  return numberColumn(counter, title, ({ local_channel: channel }) => <Count of={channel?.message_stats[counter]} />)
}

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
    cell: (link) => <State state={stateOf(link)} />,
  }),
  trafficColumn('confirm', 'Moved'),
  numberColumn(
    'rate',
    'Rate',
    ({ local_channel: channel }) => channel && <PerSecond of={rateOrZero(channel.message_stats, 'confirm')} />,
  ),
  { ...trafficColumn('nack', 'Nacked'), isExtra: true },
  {
    id: 'error',
    title: 'Error',
    cell: (link) => <Name text={problemOf(link)} />,
    text: problemOf,
  },
  plainColumn('node', 'Node'),
  { id: 'restart', title: '', cell: (link) => <Restart link={link} /> },
]

function Restart({
  link: { vhost, id, node, status, upstream },
}: {
  readonly link: FederationLink
}): JSX.Element | null {
  if (!isPolicymaker.value) return null
  if (status === 'suspended') {
    const suspension = apiPath('suspended-links', 'federation-upstream', vhost, upstream)
    return <ActionButton label="Resume upstream" isSmall method="DELETE" path={suspension} />
  }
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
        path={withQuery(vhostPath('federation-links'), UNKNOWN_RATES)}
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
