import type { JSX } from 'preact'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import type { Column } from '../../parts/list/column.ts'
import { nameColumn } from '../../parts/list/common-columns.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Tag } from '../../parts/name.tsx'
import { At } from '../../parts/time.tsx'
import type { Permission, UserRecord } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { hashOf } from '../../text/address.ts'
import { UserForm } from './user-form.tsx'

type Permissions = ReadonlyMap<string, readonly Permission[]>

function columns(permissions: Permissions): readonly Column<UserRecord>[] {
  const vhostsOf = ({ name }: UserRecord): readonly string[] => permissions.get(name)?.map(({ vhost }) => vhost) ?? []
  return [
    nameColumn(({ name }) => hashOf(['users', name])),
    {
      id: 'tags',
      title: 'Tags',
      fields: ['tags'],
      isMain: true,
      cell: ({ tags }) => (
        <span class="tags">
          {tags.map((tag) => (
            <Tag key={tag} text={tag} tone={tag === 'administrator' ? 'fair' : 'quiet'} />
          ))}
        </span>
      ),
      text: ({ tags }) => tags.join(' '),
    },
    {
      id: 'vhosts',
      title: 'Virtual hosts',
      isMain: true,
      cell: (user) =>
        vhostsOf(user).length === 0 ? (
          <Tag text="none" tone="bad" title="The user cannot connect without access to a vhost" />
        ) : (
          vhostsOf(user).join(', ')
        ),
      text: (user) => vhostsOf(user).join(' '),
    },
    {
      id: 'login',
      title: 'Last login',
      fields: ['last_login'],
      sort: 'last_login',
      isNumber: true,
      cell: (user) => <LastLogin user={user} />,
      text: ({ last_login: atMs }) => (atMs == null ? undefined : new Date(atMs).toISOString()),
    },
    {
      id: 'password',
      title: 'Password',
      fields: ['password_hash'],
      cell: ({ password_hash: hash }) => (hash === '' ? <Tag text="none" tone="quiet" /> : 'yes'),
      text: ({ password_hash: hash }) => hash !== '',
    },
  ]
}

/** Nodes keep login times in memory only. */
export function LastLogin({ user: { last_login: atMs } }: { readonly user: UserRecord }): JSX.Element {
  if (typeof atMs === 'number') return <At ms={atMs} />
  return (
    <span class="quiet" title="No login since the nodes started">
      –
    </span>
  )
}

export function UsersPage(): JSX.Element {
  const permissions = useLive<readonly Permission[]>('api/permissions').value ?? []
  return (
    <>
      <ListPage<UserRecord>
        noun="user"
        title="Users"
        path="api/users"
        sort="name"
        columns={columns(Map.groupBy(permissions, ({ user }) => user))}
        keyOf={({ name }) => name}
        nameOf={({ name }) => name}
        actions={
          <>
            <a class="button" href={hashOf(['rights'])}>
              All permissions
            </a>
            <FormLink form="add">Add a user</FormLink>
          </>
        }
        empty={<p>There are no users.</p>}
      />
      {openForm() === 'add' ? <UserForm user={undefined} /> : null}
    </>
  )
}
