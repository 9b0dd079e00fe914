import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { type ArgumentRow, argumentTable } from '../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, FormLink, openForm, Panel } from '../../parts/form/form.tsx'
import { useVhost, VhostChoice, VhostField, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { address, go } from '../../state/address-bar.ts'
import { apiPath } from '../../state/api.ts'
import type { Queue } from '../../state/api-types.ts'
import { nodes } from '../../state/cluster.ts'
import { mayAccess } from '../../state/permissions.ts'
import { hashOf } from '../../text/address.ts'
import { QUEUE_ARGUMENTS, QUEUE_TYPES } from '../policies/known-arguments.ts'
import { conflictOf } from './in-place/queue-change.ts'
import { QUEUE_COLUMNS, queueKey } from './queue-columns.tsx'
import { confirmBulkAction } from './queue-confirmations.ts'

export function QueuesPage(): JSX.Element {
  return (
    <>
      <ListPage<Queue>
        noun="queue"
        title="Queues"
        path={vhostPath('queues')}
        isPaged
        columns={QUEUE_COLUMNS}
        keyOf={queueKey}
        nameOf={({ name }) => name}
        fields={['name', 'vhost', 'state', 'messages', 'messages_unacknowledged', 'consumers']}
        actions={
          mayAccess('configure', address.value.query['vhost']) ? <FormLink form="add">Add a queue</FormLink> : null
        }
        bulk={(queues, keep) => (
          <>
            {queues.some(({ vhost }) => mayAccess('read', vhost)) ? (
              <button type="button" onClick={() => confirmBulkAction('Purge', queues, keep)}>
                Purge
              </button>
            ) : null}
            {queues.some(({ vhost }) => mayAccess('configure', vhost)) ? (
              <button type="button" class="danger" onClick={() => confirmBulkAction('Delete', queues, keep)}>
                Delete
              </button>
            ) : null}
          </>
        )}
        filters={<VhostChoice />}
        empty={<p>No queues yet.</p>}
      />
      {openForm() === 'add' ? <QueueForm /> : null}
    </>
  )
}

type QueueType = 'classic' | 'quorum'

function QueueForm(): JSX.Element {
  const [vhost, setVhost] = useVhost('configure')
  const [name, setName] = useState(address.value.query['of'] ?? '')
  const [type, setType] = useState<QueueType>('classic')
  const [isDurable, setDurable] = useState(true)
  const [isAutoDelete, setAutoDelete] = useState(false)
  const [node, setNode] = useState('')
  const [rows, setRows] = useState<readonly ArgumentRow[]>([])
  const given = argumentTable(rows)
  const table = { ...(type === 'quorum' ? { 'x-queue-type': type } : {}), ...(given.ok ? given.table : {}) }
  const body = {
    durable: isDurable || type === 'quorum',
    auto_delete: isAutoDelete && type === 'classic',
    arguments: table,
    ...(node === '' ? {} : { node }),
  }
  const running = nodes.value.filter((one) => one.running === true).map((one) => [one.name, one.name] as const)
  return (
    <Panel title="Add a queue">
      <Form
        action="Add queue"
        request={{ method: 'PUT', path: apiPath('queues', vhost, name), body }}
        problem={given.ok ? conflictOf(body, { type, rows }) : given.problem}
        onDone={() => go(hashOf(['queues', vhost, name]))}
      >
        <VhostField vhost={vhost} access="configure" onChange={setVhost} />
        <TextField label="Name" value={name} onChange={setName} isRequired />
        <ChoiceField label="Type" apiKey="x-queue-type" value={type} values={QUEUE_TYPES} onChange={setType} />
        {type === 'quorum' ? null : (
          <>
            <CheckField
              label="Durable"
              apiKey="durable"
              help="The queue and its persistent messages survive a broker restart."
              value={isDurable}
              onChange={setDurable}
            />
            <CheckField
              label="Auto-delete"
              apiKey="auto_delete"
              help="Deletes the queue when its last consumer is cancelled."
              value={isAutoDelete}
              onChange={setAutoDelete}
            />
          </>
        )}
        {running.length < 2 ? null : (
          <ChoiceField
            label="Leader"
            apiKey="node"
            value={node}
            values={[['', 'any node'], ...running]}
            onChange={setNode}
          />
        )}
        <ArgumentEditor legend="Arguments" known={QUEUE_ARGUMENTS} rows={rows} onChange={setRows} />
      </Form>
    </Panel>
  )
}
