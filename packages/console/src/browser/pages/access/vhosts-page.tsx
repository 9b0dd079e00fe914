import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Count } from '../../parts/amount.tsx'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, replaceWarning } from '../../parts/form/form.tsx'
import { closeForm, FormLink, openForm, Panel } from '../../parts/form/panel.tsx'
import type { Column } from '../../parts/list/column.ts'
import { countColumn, rateColumn, textColumn } from '../../parts/list/common-columns.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { Name, ObjectLink, State } from '../../parts/name.tsx'
import { apiPath } from '../../state/api.ts'
import type { Vhost } from '../../state/api-types.ts'
import { useLive } from '../../state/live.ts'
import { isAdministrator } from '../../state/session.ts'
import { hashOf } from '../../text/address.ts'
import { ctlWords } from '../../text/shell.ts'
import { LIMITS, type LimitUsage } from './limits/known-limits.ts'
import { LimitMeter } from './limits/limits.tsx'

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
    textColumn('name', 'Name', {
      isHead: true,
      cell: ({ name }) =>
        isAdministrator.value ? <ObjectLink to={hashOf(['vhosts', name])} name={name} /> : <Name text={name} />,
    }),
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

export function VhostForm({ vhost }: { readonly vhost: Vhost | undefined }): JSX.Element {
  const [name, setName] = useState(vhost?.name ?? '')
  const [description, setDescription] = useState(vhost?.description ?? '')
  const [tags, setTags] = useState(vhost?.tags?.join(', ') ?? '')
  const [type, setType] = useState<'classic' | 'quorum'>('classic')
  const [isTraced, setTraced] = useState(vhost?.tracing === true)
  const body = {
    description,
    tags,
    tracing: isTraced,
    ...(vhost === undefined && type === 'quorum' ? { default_queue_type: type } : {}),
  }
  const options = {
    description: description || undefined,
    tags: tags || undefined,
    'default-queue-type': type === 'quorum' && type,
  }
  return (
    <Panel title={vhost === undefined ? 'Add a virtual host' : `Edit ${vhost.name}`}>
      <Form
        action={vhost === undefined ? 'Add virtual host' : 'Save virtual host'}
        request={{ method: 'PUT', path: apiPath('vhosts', name), body }}
        ctl={vhost === undefined ? ctlWords('add_vhost', [name], options) : undefined}
        confirmation={() => (vhost === undefined ? replaceWarning('vhost', name, 'api/vhosts') : undefined)}
        nextCtl={
          isTraced === (vhost?.tracing === true)
            ? []
            : [ctlWords(isTraced ? 'trace_on' : 'trace_off', [], { vhost: name })]
        }
        onDone={closeForm}
      >
        {vhost === undefined ? (
          <TextField
            label="Name"
            help="You get full permissions in the new vhost. Other users need permissions to access it."
            value={name}
            onChange={setName}
            isRequired
          />
        ) : null}
        <TextField label="Description" value={description} onChange={setDescription} />
        <TextField label="Tags" help="Comma-separated." value={tags} onChange={setTags} />
        {vhost === undefined ? (
          <ChoiceField
            label="Default queue type"
            apiKey="default_queue_type"
            value={type}
            values={[
              ['classic', 'classic'],
              ['quorum', 'quorum (replicated)'],
            ]}
            onChange={setType}
          />
        ) : null}
        <CheckField
          label="Trace messages"
          apiKey="tracing"
          help="Copies every message to the exchange amq.rabbitmq.trace."
          value={isTraced}
          onChange={setTraced}
        />
      </Form>
    </Panel>
  )
}
