import type { PermissionAnswer } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { VhostField } from '../../parts/form/vhost-choice.tsx'
import { Tag } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath, callApi } from '../../state/api.ts'
import type { Permission, TopicPermission, UserRecord } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { usePreview } from '../../state/preview.ts'
import { hashOf } from '../../text/address.ts'
import { counted } from '../../text/amounts.ts'
import { Limits } from './limits/limits.tsx'
import { answerText } from './permissions/permission-answer.ts'
import { PermissionForm, TopicForm } from './permissions/permission-form.tsx'
import { PermissionTable, TopicTable } from './permissions/permission-table.tsx'
import { UserForm } from './user-form.tsx'
import { LastLogin } from './users-page.tsx'

export function UserPage({ name }: { readonly name: string }): JSX.Element {
  const { value: user, error } = useLive<UserRecord>(apiPath('users', name))
  const permissions = useLive<readonly Permission[]>(apiPath('users', name, 'permissions')).value
  const topics = useLive<readonly TopicPermission[]>(apiPath('users', name, 'topic-permissions')).value
  const form = openForm()
  return (
    <>
      <PageHead
        above={['Users', hashOf(['users'])]}
        name={name}
        tags={
          user === undefined ? null : (
            <>
              {user.tags.map((tag) => (
                <Tag key={tag} text={tag} tone="quiet" />
              ))}{' '}
              <span class="quiet">
                {user.last_login == null ? (
                  'No login since the nodes started'
                ) : (
                  <>
                    Last login <LastLogin user={user} />
                  </>
                )}
                , <a href={hashOf(['connections'], { user: name })}>connections</a>
              </span>
            </>
          )
        }
        actions={
          user === undefined ? null : (
            <>
              <FormLink form="change">Edit</FormLink>
              <button type="button" class="danger" onClick={() => void confirmDelete(name)}>
                Delete
              </button>
            </>
          )
        }
      />
      <LoadState value={user && permissions} error={error} what={`user ${name}`} name={name} />
      {user === undefined || permissions === undefined ? null : (
        <>
          {permissions.length === 0 ? (
            <Notice tone="fair" title="This user has no access to any virtual host and cannot connect.">
              Set permissions in at least one vhost.
            </Notice>
          ) : null}
          <Section title="Permissions" actions={<FormLink form="permit">Set permissions</FormLink>}>
            <PermissionTable permissions={permissions} end="vhost" />
          </Section>
          <Section title="Topic permissions" actions={<FormLink form="topic">Add</FormLink>}>
            <TopicTable permissions={topics ?? []} end="vhost" />
          </Section>
          <Section title="Check a permission">
            <PermissionCheck user={name} vhost={permissions[0]?.vhost ?? '/'} />
          </Section>
          <Section title="Limits">
            <Limits kind="user" name={name} />
          </Section>
          {form === 'change' ? <UserForm user={user} /> : null}
          {form === 'permit' ? <PermissionForm user={name} permissions={permissions} /> : null}
          {form === 'topic' ? <TopicForm user={name} /> : null}
        </>
      )}
    </>
  )
}

async function confirmDelete(name: string): Promise<void> {
  const connections = await callApi<readonly unknown[]>(apiPath('connections', 'username', name))
  confirmAction({
    title: `Delete user ${name}?`,
    lines: [
      'The user’s permissions will be deleted',
      connections.length === 0
        ? 'The user has no connections'
        : `${counted(connections.length, 'connection')} will be closed`,
    ],
    typed: connections.length > 0 ? name : undefined,
    button: 'Delete user',
    steps: [{ name, run: () => callApi(apiPath('users', name), { method: 'DELETE' }) }],
    onSuccess: () => go(hashOf(['users'])),
  })
}

const ACTIONS = [
  ['write', 'Write'],
  ['read', 'Read'],
  ['configure', 'Configure'],
] as const

/** Tests whether a user has a permission, and shows the pattern that decides it. */
function PermissionCheck({ user, vhost: first }: { readonly user: string; readonly vhost: string }): JSX.Element {
  const [vhost, setVhost] = useState(first)
  const [action, setAction] = useState<(typeof ACTIONS)[number][0]>('write')
  const [object, setObject] = useState('')
  const [key, setKey] = useState('')
  const body = { user, vhost, action, object, ...(key === '' ? {} : { routing_key: key }) }
  const answer = usePreview<PermissionAnswer>(object === '' ? undefined : 'api/permission-check', body).value
  return (
    <>
      <div class="search">
        <VhostField vhost={vhost} onChange={setVhost} />
        <ChoiceField label="Permission" value={action} values={ACTIONS} onChange={setAction} />
        <TextField label="Queue or exchange" value={object} onChange={setObject} placeholder="orders" />
        <TextField label="Routing key" value={key} onChange={setKey} placeholder="any" />
      </div>
      <div aria-live="polite">
        {answer === undefined ? null : <Notice tone={answer.allowed ? 'good' : 'fair'} title={answerText(answer)} />}
      </div>
    </>
  )
}
