/** Tables of permissions and topic permissions. */
import type { JSX } from 'preact'
import { confirmAction, deleteStep } from '../../../parts/confirmation.tsx'
import { formHref } from '../../../parts/form/form.tsx'
import type { Column } from '../../../parts/list/column.tsx'
import { Table } from '../../../parts/list/table.tsx'
import { Code, Name, ObjectLink } from '../../../parts/name.tsx'
import { apiPath } from '../../../state/api.ts'
import type { Permission, TopicPermission } from '../../../state/api-types.ts'
import { hashOf } from '../../../text/address.ts'

/** The first column: users on a vhost's page, vhosts on a user's page. */
type End = 'user' | 'vhost'

function patternText(pattern: string): JSX.Element {
  if (pattern === '.*') return <span>all</span>
  if (pattern === '' || pattern === '^$') return <span class="quiet">none</span>
  return <Code text={pattern} />
}

function endColumn(end: End): Column<Pick<Permission, End>> {
  return {
    id: 'end',
    title: end === 'user' ? 'User' : 'Virtual host',
    isHead: true,
    cell: ({ [end]: name }) => <ObjectLink to={hashOf([`${end}s`, name])} name={name} />,
  }
}

export function PermissionTable({ permissions, end }: { permissions: readonly Permission[]; end: End }): JSX.Element {
  if (permissions.length === 0) return <p class="quiet">None.</p>
  const pattern = (id: 'configure' | 'write' | 'read', title: string): Column<Permission> => ({
    id,
    title,
    isMain: id !== 'configure',
    cell: (permission) => patternText(permission[id]),
  })
  const columns: readonly Column<Permission>[] = [
    endColumn(end),
    pattern('configure', 'Configure'),
    pattern('write', 'Write'),
    pattern('read', 'Read'),
    {
      id: 'clear',
      title: '',
      isMain: true,
      cell: (permission) => (
        <>
          {end === 'vhost' ? (
            <a class="button plain small" href={`${formHref('permit')}&of=${encodeURIComponent(permission.vhost)}`}>
              Edit
            </a>
          ) : null}
          <button type="button" class="plain small" onClick={() => confirmClear(permission)}>
            Clear
          </button>
        </>
      ),
    },
  ]
  return (
    <Table label="Permissions" columns={columns} rows={permissions} keyOf={({ user, vhost }) => `${user} ${vhost}`} />
  )
}

function confirmClear({ user, vhost }: Permission): void {
  confirmAction({
    title: `Clear the permissions of ${user} in vhost ${vhost}?`,
    lines: [`${user} will lose access to this vhost`],
    button: 'Clear',
    steps: [deleteStep(user, apiPath('permissions', vhost, user))],
  })
}

export function TopicTable({ permissions, end }: { permissions: readonly TopicPermission[]; end: End }): JSX.Element {
  if (permissions.length === 0) return <p class="quiet">None. Routing keys are not restricted.</p>
  const columns: readonly Column<TopicPermission>[] = [
    endColumn(end),
    { id: 'exchange', title: 'Exchange', isMain: true, cell: ({ exchange }) => <Name text={exchange} /> },
    { id: 'write', title: 'Write routing keys', isMain: true, cell: ({ write }) => patternText(write) },
    { id: 'read', title: 'Read routing keys', isMain: true, cell: ({ read }) => patternText(read) },
    {
      id: 'clear',
      title: '',
      isMain: true,
      cell: ({ user, vhost, exchange }) => (
        <button
          type="button"
          class="plain small"
          onClick={() =>
            confirmAction({
              title: `Clear the topic permissions of ${user} on ${exchange}?`,
              lines: ['The user will be able to use any routing key on this exchange'],
              button: 'Clear topic permissions',
              steps: [deleteStep(exchange, apiPath('topic-permissions', vhost, user, exchange))],
            })
          }
        >
          Clear
        </button>
      ),
    },
  ]
  return (
    <Table
      label="Topic permissions"
      columns={columns}
      rows={permissions}
      keyOf={({ user, vhost, exchange }) => `${user} ${vhost} ${exchange}`}
    />
  )
}
