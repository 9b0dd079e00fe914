/** The permission matrix, with one row per user and one column per vhost. */

import type { UserRecord } from '@warren/operations/types'
import type { JSX } from 'preact'
import { type Column, textColumn } from '../../../parts/list/column.tsx'
import { ListPage } from '../../../parts/list/list-page.tsx'
import { Code, ObjectLink, Tag } from '../../../parts/name.tsx'
import { LoadState } from '../../../parts/notice.tsx'
import type { Permission } from '../../../state/api-types.ts'
import { vhosts } from '../../../state/cluster.ts'
import { useLive } from '../../../state/live.ts'
import { hashOf } from '../../../text/address.ts'
import { presetLabel } from './permission-presets.ts'

/** The number of vhost columns shown by default. Users can add more, up to `VHOSTS_MAX`. */
const SHOWN_MAX = 8
const VHOSTS_MAX = 200

type Permissions = ReadonlyMap<string, Permission>
const keyOf = (user: string, vhost: string): string => JSON.stringify([user, vhost])

function columns(permissions: Permissions): readonly Column<UserRecord>[] {
  const ofVhost = (vhost: string, index: number): Column<UserRecord> => ({
    id: `vhost ${vhost}`,
    title: vhost,
    isExtra: index >= SHOWN_MAX,
    isMain: index < 2,
    cell: ({ name }) => <Cell user={name} vhost={vhost} permission={permissions.get(keyOf(name, vhost))} />,
    text: ({ name }) => {
      const found = permissions.get(keyOf(name, vhost))
      return found === undefined ? undefined : [found.configure, found.write, found.read].join(' | ')
    },
  })
  return [
    textColumn('name', 'User', {
      fields: ['name', 'tags'],
      isHead: true,
      cell: ({ name, tags }) => (
        <span class="tags">
          <ObjectLink to={hashOf(['users', name])} name={name} />
          {tags.includes('administrator') ? <Tag text="administrator" tone="fair" /> : null}
        </span>
      ),
    }),
    ...vhosts.value.slice(0, VHOSTS_MAX).map(ofVhost),
  ]
}

function Cell({
  user,
  vhost,
  permission,
}: {
  readonly user: string
  readonly vhost: string
  readonly permission: Permission | undefined
}): JSX.Element {
  const word = permission === undefined ? undefined : presetLabel(permission)
  const patterns = [permission?.configure, permission?.write, permission?.read]
  return (
    <a
      class="grant"
      href={hashOf(['users', user], { form: 'permit', of: vhost })}
      title={`Edit the permissions of ${user} in ${vhost}`}
    >
      {word === undefined ? <span class="quiet">no access</span> : word}
      {word === 'custom' ? (
        <small class="quiet">
          {['configure', 'write', 'read'].map((action, index) =>
            patterns[index] === '' ? null : (
              <span key={action}>
                {action} <Code text={patterns[index] ?? ''} />
              </span>
            ),
          )}
        </small>
      ) : null}
    </a>
  )
}

export function PermissionsPage(): JSX.Element {
  const { value: permissions, error } = useLive<readonly Permission[]>('api/permissions')
  if (permissions === undefined) return <LoadState value={permissions} error={error} what="permissions" />
  return (
    <ListPage<UserRecord>
      dependsOn={[]}
      noun="user"
      title="Permissions"
      path="api/users"
      sort="name"
      columns={columns(new Map(permissions.map((one) => [keyOf(one.user, one.vhost), one])))}
      keyOf={({ name }) => name}
      nameOf={({ name }) => name}
      actions={
        <a class="button" href={hashOf(['users'])}>
          Users
        </a>
      }
      empty={<p>There are no users.</p>}
    />
  )
}
