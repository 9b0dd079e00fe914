/** The user list, a user’s page, and the form that adds or edits a user. */

import type { PermissionAnswer, TopicPermission, UserRecord } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton } from '../../parts/action-button.tsx'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { Section } from '../../parts/facts.tsx'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { closeForm, Form, FormLink, FormSlot, Panel, replaceWarning } from '../../parts/form/form.tsx'
import { VhostField } from '../../parts/form/vhost-choice.tsx'
import { type Column, nameColumn } from '../../parts/list/column.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Tag } from '../../parts/name.tsx'
import { LoadState, Notice } from '../../parts/notice.tsx'
import { PageHead } from '../../parts/page-head.tsx'
import { At } from '../../parts/time.tsx'
import { go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import type { Permission } from '../../state/api-types.ts'
import { vhosts } from '../../state/cluster.ts'
import { useLive } from '../../state/live.ts'
import { usePreview } from '../../state/preview.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { ctlWords } from '../../text/shell.ts'
import { visibleText } from '../../text/visible-text.ts'
import { Limits } from './limits/limits.tsx'
import { answerText } from './permissions/permission-answer.ts'
import { PRESET_CHOICES, PRESETS, type PresetName } from './permissions/permission-presets.ts'
import { PermissionForm, PermissionTable, TopicForm, TopicTable } from './permissions/permissions.tsx'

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
      fields: ['password_hash', 'old_password_expires_at'],
      cell({ password_hash: hash, old_password_expires_at: expiresAtMs }) {
        if (expiresAtMs !== undefined) return <Tag text="old and new" tone="fair" />
        return hash === '' ? <Tag text="none" tone="quiet" /> : 'yes'
      },
      text: ({ password_hash: hash }) => hash !== '',
    },
  ]
}

/** Nodes keep login times in memory only. */
function LastLogin({ user: { last_login: atMs } }: { readonly user: UserRecord }): JSX.Element {
  if (typeof atMs === 'number') return <At ms={atMs} />
  return (
    <span class="quiet" title="No login since the nodes started">
      –
    </span>
  )
}

export function UsersPage(): JSX.Element {
  const { value: permissions, error } = useLive<readonly Permission[]>('api/permissions')
  if (permissions === undefined) return <LoadState value={permissions} error={error} what="users" />
  return (
    <>
      <ListPage<UserRecord>
        dependsOn={[]}
        noun="user"
        title="Users"
        path="api/users"
        sort="name"
        columns={columns(Map.groupBy(permissions, ({ user }) => user))}
        keyOf={({ name }) => name}
        nameOf={({ name }) => name}
        actions={
          <>
            <a class="button" href={hashOf(['permissions'])}>
              All permissions
            </a>
            {isAdministrator.value ? <FormLink form="add">Add a user</FormLink> : null}
          </>
        }
        empty={<p>There are no users.</p>}
      />
      <FormSlot form="add" isAllowed={isAdministrator.value}>
        <UserForm user={undefined} />
      </FormSlot>
    </>
  )
}

export function UserPage({ name }: { readonly name: string }): JSX.Element {
  const { value: user, error } = useLive<UserRecord>(apiPath('users', name))
  const permissions = useLive<readonly Permission[]>(apiPath('users', name, 'permissions')).value
  const topics = useLive<readonly TopicPermission[]>(apiPath('users', name, 'topic-permissions')).value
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
              <button type="button" class="danger" onClick={() => confirmDelete(name)}>
                Delete
              </button>
            </>
          )
        }
      />
      <LoadState value={user && permissions && topics} error={error} what={`user ${name}`} name={name} />
      {user === undefined || permissions === undefined || topics === undefined ? null : (
        <>
          {permissions.length === 0 ? (
            <Notice tone="fair" title="This user has no access to any virtual host and cannot connect.">
              Set permissions in at least one vhost.
            </Notice>
          ) : null}
          <PasswordOverlap user={user} />
          <Section title="Permissions" actions={<FormLink form="permit">Set permissions</FormLink>}>
            <PermissionTable permissions={permissions} end="vhost" />
          </Section>
          <Section title="Topic permissions" actions={<FormLink form="topic">Add</FormLink>}>
            <TopicTable permissions={topics} end="vhost" />
          </Section>
          <Section title="Check a permission">
            <PermissionCheck user={name} vhost={permissions[0]?.vhost ?? '/'} />
          </Section>
          <Section title="Limits">
            <Limits kind="user" name={name} />
          </Section>
          <FormSlot form="change" isAllowed={isAdministrator.value}>
            <UserForm user={user} />
          </FormSlot>
          <FormSlot form="permit" isAllowed={isAdministrator.value}>
            <PermissionForm user={name} permissions={permissions} />
          </FormSlot>
          <FormSlot form="topic" isAllowed={isAdministrator.value}>
            {topics === undefined ? null : <TopicForm user={name} permissions={topics} />}
          </FormSlot>
        </>
      )}
    </>
  )
}

function PasswordOverlap({ user }: { readonly user: UserRecord }): JSX.Element | null {
  const { name, old_password_expires_at: expiresAtMs } = user
  if (expiresAtMs === undefined) return null
  return (
    <Notice tone="fair" title="The old password is still valid.">
      It expires <At ms={expiresAtMs} />.{' '}
      <a href={hashOf(['connections'], { user: name, old_password: 'true' })}>Connections that use it</a>{' '}
      <ActionButton
        label="Clear old password"
        isSmall
        method="DELETE"
        path={apiPath('users', name, 'old-password')}
        effectsDialog={{ title: `Clear the old password of ${name}?`, button: 'Clear old password' }}
      />
    </Notice>
  )
}

function confirmDelete(name: string): void {
  confirmAction({
    title: `Delete user ${name}?`,
    typed: name,
    button: 'Delete user',
    steps: [checkedDeleteStep(name, apiPath('users', name))],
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
        {answer === undefined ? null : (
          <Notice
            tone={answer.allowed && answer.publish_allowed !== false ? 'good' : 'fair'}
            title={answerText(answer)}
          />
        )}
      </div>
    </>
  )
}

const TAGS: readonly (readonly [tag: string, gives: string])[] = [
  ['management', 'Console access for the user’s own vhosts.'],
  ['policymaker', 'As management, and can manage policies and parameters.'],
  ['monitoring', 'As management, and can see all connections and nodes.'],
  ['administrator', 'Full access.'],
]

type Secret = 'keep' | 'set' | 'none'

const OVERLAPS = [
  ['', 'Invalidate at once'],
  ['1h', 'Keep valid for 1 hour'],
  ['24h', 'Keep valid for 24 hours'],
  ['7d', 'Keep valid for 7 days'],
  ['30d', 'Keep valid for 30 days'],
] as const

function UserForm({ user }: { readonly user: UserRecord | undefined }): JSX.Element {
  const [name, setName] = useState(user?.name ?? '')
  const [secret, setSecret] = useState<Secret>(user === undefined ? 'set' : 'keep')
  const [password, setPassword] = useState('')
  const [overlap, setOverlap] = useState<(typeof OVERLAPS)[number][0]>('')
  const [tags, setTags] = useState<readonly string[]>(user?.tags ?? [])
  const [vhost, setVhost] = useState('')
  const [preset, setPreset] = useState<PresetName>('all')
  const others = tags.filter((tag) => !TAGS.some(([known]) => known === tag))
  const changed = overlap === '' ? { password } : { password, keep_old_for: overlap }
  const credentials = { keep: { password_hash: user?.password_hash }, set: changed, none: {} }[secret]
  const choices = [
    ...(user === undefined ? [] : [['keep', 'Keep the current password'] as const]),
    ['set', 'Set a password'] as const,
    ['none', 'No password (disables password authentication)'] as const,
  ]
  return (
    <Panel title={user === undefined ? 'Add a user' : `Edit ${user.name}`}>
      <Form
        action={user === undefined ? 'Add user' : 'Save user'}
        request={{ method: 'PUT', path: apiPath('users', name), body: { ...credentials, tags: tags.join(',') } }}
        next={
          vhost === ''
            ? undefined
            : { method: 'PUT', path: apiPath('permissions', vhost, name), body: { ...PRESETS[preset] } }
        }
        confirmation={() => (user === undefined ? replaceWarning('user', name, 'api/users') : undefined)}
        effectsDialog={{ title: `Change user ${name}?`, button: 'Save user' }}
        nextCtl={commandsOf({ name, isNew: user === undefined, secret, overlap, tags, vhost, preset })}
        problem={secret === 'set' && password === '' ? { field: 'password', text: 'Enter a password.' } : undefined}
        onDone={() => (user === undefined ? go(hashOf(['users', name])) : closeForm())}
      >
        {user === undefined ? (
          <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
        ) : null}
        <ChoiceField label="Password" value={secret} values={choices} onChange={setSecret} />
        {secret === 'set' ? (
          <TextField label="New password" field="password" value={password} onChange={setPassword} isSecret />
        ) : null}
        {secret === 'set' && user !== undefined && user.password_hash !== '' ? (
          <ChoiceField
            label="Old password"
            help="While both passwords are valid, you can update the applications without downtime."
            value={overlap}
            values={OVERLAPS}
            onChange={setOverlap}
          />
        ) : null}
        {user === undefined ? (
          <ChoiceField
            label="Virtual host"
            help="You can add more vhosts and custom patterns on the user’s page."
            value={vhost}
            values={[['', 'none'], ...vhosts.value.map((one) => [one, `vhost ${visibleText(one)}`] as const)]}
            onChange={setVhost}
          />
        ) : null}
        {vhost === '' ? null : (
          <ChoiceField label="Permissions" value={preset} values={PRESET_CHOICES} onChange={setPreset} />
        )}
        <fieldset class="form">
          <legend>Tags</legend>
          {TAGS.map(([tag, gives]) => (
            <CheckField
              key={tag}
              label={tag}
              help={gives}
              value={tags.includes(tag)}
              onChange={(isOn) => setTags(isOn ? [...tags, tag] : tags.filter((one) => one !== tag))}
            />
          ))}
        </fieldset>
        {others.length === 0 ? null : <p class="quiet">Other tags: {others.join(', ')}</p>}
      </Form>
    </Panel>
  )
}

interface Typed {
  readonly name: string
  readonly isNew: boolean
  readonly secret: Secret
  readonly overlap: string
  readonly tags: readonly string[]
  readonly vhost: string
  readonly preset: PresetName
}

/** `ctl` prompts for the password, because the commands omit it. */
function commandsOf({ name, isNew, secret, overlap, tags, vhost, preset }: Typed): readonly (readonly string[])[] {
  const { configure, write, read } = PRESETS[preset]
  return [
    ...(isNew ? [ctlWords('add_user', secret === 'none' ? [name, ''] : [name])] : []),
    ...(!isNew && secret === 'set'
      ? [ctlWords('change_password', [name], { 'keep-old-for': overlap || undefined })]
      : []),
    ...(secret === 'none' ? [ctlWords('clear_password', [name])] : []),
    ctlWords('set_user_tags', [name, ...tags]),
    ...(vhost === '' ? [] : [ctlWords('set_permissions', [name, configure, write, read], { vhost })]),
  ]
}
