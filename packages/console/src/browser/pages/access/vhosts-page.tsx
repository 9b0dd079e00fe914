import type { JSX } from 'preact'
import { Count } from '../../parts/amount.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import type { Column } from '../../parts/list/column.ts'
import { countColumn, rateColumn, textColumn } from '../../parts/list/common-columns.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, ObjectLink, State } from '../../parts/name.tsx'
import type { Vhost } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { LIMITS, type LimitUsage } from './limits/known-limits.ts'
import { LimitMeter } from './limits/limit-meter.tsx'
import { VhostForm } from './vhost-form.tsx'

type Usages = ReadonlyMap<string | undefined, LimitUsage>

/** The limits shown as columns by default. */
const USUAL = ['max-connections', 'max-queues', 'max-length-bytes']

export function vhostState({ cluster_state: states = {} }: Vhost): string {
  const all = Object.values(states)
  return all.every((state) => state === 'running')
    ? 'running'
    : all.some((state) => state === 'running')
      ? 'partly running'
      : 'stopped'
}

function columns(usages: Usages): readonly Column<Vhost>[] {
  const number = (id: 'messages_ready' | 'messages_unacknowledged', title: string): Column<Vhost> =>
    countColumn(id, title, { isMain: id === 'messages_ready', cell: (vhost) => <Count of={vhost[id] ?? 0} /> })

  const limits = LIMITS.filter(({ of }) => of.includes('vhost')).map(
    (known): Column<Vhost> => ({
      id: known.name,
      title: known.title,
      isNumber: true,
      isExtra: !USUAL.includes(known.name),
      cell: ({ name }) => <LimitMeter known={known} usage={usages.get(name)} />,
      text: ({ name }) => usages.get(name)?.used[known.name],
    }),
  )
  return [
    {
      id: 'name',
      title: 'Name',
      fields: ['name'],
      sort: 'name',
      isHead: true,
      cell: ({ name }) =>
        isAdministrator.value ? <ObjectLink to={hashOf(['vhosts', name])} name={name} /> : <Name text={name} />,
      text: ({ name }) => name,
    },
    textColumn('description', 'Description'),
    {
      id: 'state',
      title: 'State',
      fields: ['cluster_state'],
      isMain: true,
      cell: (vhost) => <State state={vhostState(vhost)} />,
      text: vhostState,
    },
    number('messages_ready', 'Ready'),
    number('messages_unacknowledged', 'Unacked'),
    rateColumn('publish', 'Incoming'),
    rateColumn('deliver_get', 'Outgoing'),
    ...limits,
  ]
}

export function VhostsPage(): JSX.Element {
  const usages = useLive<readonly LimitUsage[]>('api/limits/vhosts').value ?? []
  return (
    <>
      <ListPage<Vhost>
        noun="vhost"
        title="Virtual hosts"
        path="api/vhosts"
        isPaged={false}
        sort="name"
        columns={columns(new Map(usages.map((usage) => [usage.vhost, usage])))}
        keyOf={({ name }) => name}
        nameOf={({ name }) => name}
        actions={
          <>
            <a class="button" href={hashOf(['limits'])}>
              Limits
            </a>
            {isAdministrator.value ? <FormLink form="add">Add a virtual host</FormLink> : null}
          </>
        }
        empty={<p>You have no access to any virtual host. Ask an administrator for permissions.</p>}
      />
      {openForm() === 'add' && isAdministrator.value ? <VhostForm vhost={undefined} /> : null}
    </>
  )
}
