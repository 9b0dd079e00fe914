import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, replaceWarning } from '../../parts/form/form.tsx'
import { closeForm, Panel } from '../../parts/form/panel.tsx'
import { apiPath } from '../../state/api.ts'
import type { Vhost } from '../../state/api-types.ts'
import { ctlWords } from '../../text/shell.ts'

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
