/** Rights as three patterns, in words where they are simple. */
import type { JSX } from 'preact'
import { formHref } from '../../../parts/form/panel.tsx'
import type { Column } from '../../../parts/list/column.ts'
import { Table } from '../../../parts/list/table.tsx'
import { Name, ObjectLink } from '../../../parts/name.tsx'
import { askFirst } from '../../../parts/question.tsx'
import { apiPath, ask } from '../../../state/api.ts'
import type { Permission, TopicPermission } from '../../../state/shapes.ts'
import { hashOf } from '../../../text/address.ts'

/** `end`: what the rows name; the page is about the other. */
type End = 'user' | 'vhost'

export function patternText(pattern: string): JSX.Element {
  if (pattern === '.*') return <span>all</span>
  if (pattern === '' || pattern === '^$') return <span class="quiet">nothing</span>
  return (
    <code>
      <Name text={pattern} />
    </code>
  )
}

const link = (end: End, name: string): JSX.Element => <ObjectLink to={hashOf([`${end}s`, name])} name={name} />

export function PermissionTable({ permissions, end }: { permissions: readonly Permission[]; end: End }): JSX.Element {
  if (permissions.length === 0) return <p class="quiet">There are none.</p>
  const pattern = (id: 'configure' | 'write' | 'read', title: string): Column<Permission> => ({
    id,
    title,
    fields: [],
    isMain: id !== 'configure',
    cell: (permission) => patternText(permission[id]),
  })
  const columns: readonly Column<Permission>[] = [
    {
      id: 'end',
      title: end === 'user' ? 'User' : 'Vhost',
      fields: [],
      isHead: true,
      cell: (one) => link(end, one[end]),
    },
    pattern('configure', 'Declare and delete'),
    pattern('write', 'Send to'),
    pattern('read', 'Receive from'),
    {
      id: 'clear',
      title: '',
      fields: [],
      isMain: true,
      cell: (permission) => (
        <>
          {end === 'vhost' ? (
            <a class="button plain small" href={`${formHref('permit')}&of=${encodeURIComponent(permission.vhost)}`}>
              Change
            </a>
          ) : null}
          <button type="button" class="plain small" onClick={() => askToClear(permission)}>
            Take away
          </button>
        </>
      ),
    },
  ]
  return <Table label="Rights" columns={columns} rows={permissions} keyOf={({ user, vhost }) => `${user} ${vhost}`} />
}

function askToClear({ user, vhost }: Permission): void {
  askFirst({
    title: `Take vhost ${vhost} away from ${user}?`,
    lines: [`${user} can no longer use anything there`],
    button: 'Take away',
    steps: [{ name: user, run: () => ask(apiPath('permissions', vhost, user), { method: 'DELETE' }) }],
    onDone: () => undefined,
  })
}

export function TopicTable({ permissions, end }: { permissions: readonly TopicPermission[]; end: End }): JSX.Element {
  if (permissions.length === 0)
    return <p class="quiet">None: routing keys are not looked at, only the names of exchanges and queues.</p>
  const columns: readonly Column<TopicPermission>[] = [
    {
      id: 'end',
      title: end === 'user' ? 'User' : 'Vhost',
      fields: [],
      isHead: true,
      cell: (one) => link(end, one[end]),
    },
    { id: 'exchange', title: 'Exchange', fields: [], isMain: true, cell: ({ exchange }) => <Name text={exchange} /> },
    { id: 'write', title: 'Keys to send with', fields: [], isMain: true, cell: ({ write }) => patternText(write) },
    { id: 'read', title: 'Keys to bind with', fields: [], isMain: true, cell: ({ read }) => patternText(read) },
    {
      id: 'clear',
      title: '',
      fields: [],
      isMain: true,
      cell: ({ user, vhost, exchange }) => (
        <button
          type="button"
          class="plain small"
          onClick={() =>
            askFirst({
              title: `Lift the limit of ${user} on ${exchange}?`,
              lines: ['Any routing key can be used there'],
              button: 'Lift limit',
              steps: [
                {
                  name: exchange,
                  run: () => ask(apiPath('topic-permissions', vhost, user, exchange), { method: 'DELETE' }),
                },
              ],
              onDone: () => undefined,
            })
          }
        >
          Lift
        </button>
      ),
    },
  ]
  return (
    <Table
      label="Limits of topics"
      columns={columns}
      rows={permissions}
      keyOf={({ user, vhost, exchange }) => `${user} ${vhost} ${exchange}`}
    />
  )
}
