import type { JSX } from 'preact'
import { FormLink, openForm } from '../../parts/form/panel.tsx'
import { VhostChoice, vhostPath } from '../../parts/form/vhost-choice.tsx'
import { ListPage } from '../../parts/list/list-page.tsx'
import { address } from '../../state/address-bar.ts'
import type { Queue } from '../../state/api-types.ts'
import { mayAccess } from '../../state/permissions.ts'
import { QUEUE_COLUMNS, queueKey } from './queue-columns.tsx'
import { confirmBulkAction } from './queue-confirmations.ts'
import { QueueForm } from './queue-form.tsx'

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
