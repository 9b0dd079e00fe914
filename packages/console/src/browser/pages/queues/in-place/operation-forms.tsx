/** Pausing a queue's deliveries, and moving a queue to another node. */
import type { Node, Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ActionButton } from '../../../parts/action-button.tsx'
import { ChoiceField } from '../../../parts/form/fields.tsx'
import { Form, FormLink, openForm, Panel } from '../../../parts/form/form.tsx'
import { apiPath } from '../../../state/api.ts'
import { nodes } from '../../../state/cluster.ts'
import { ctlWords } from '../../../text/shell.ts'

/** The “Pause” button with its form, or the “Resume” button. */
export function Pausing({ queue: { vhost, name, paused } }: { readonly queue: Queue }): JSX.Element {
  const path = (action: string): string => apiPath('queues', vhost, name, action)
  if (paused === true) return <ActionButton label="Resume" method="POST" path={path('resume')} />
  return (
    <>
      <FormLink form="pause">Pause</FormLink>
      {openForm() === 'pause' ? (
        <Panel title={`Pause ${name}`}>
          <Form
            action="Pause deliveries"
            request={{ method: 'POST', path: path('pause') }}
            ctl={ctlWords('pause_queue', [name], { vhost })}
          >
            <p class="quiet">
              Consumers stay connected and receive no messages until you resume the queue. Publishers can continue, and
              message TTLs and length limits still apply.
            </p>
          </Form>
        </Panel>
      ) : null}
    </>
  )
}

/** The “Move to node” button with its form. Renders nothing if no other node is running. */
export function Moving({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name, moving_to: target } = queue
  const leader = queue.process ?? queue.node ?? ''
  const processes = nodes.value.flatMap((node): readonly Pick<Node, 'name' | 'running'>[] => node.processes ?? [node])
  const others = processes.filter((node) => node.running === true && node.name !== leader).map((node) => node.name)
  const [chosen, choose] = useState<string | undefined>(undefined)
  const node = others.find((other) => other === chosen) ?? others[0]
  const path = apiPath('queues', vhost, name, 'move')
  if (target !== undefined)
    return <ActionButton label="Cancel move" method="POST" path={path} body={{ node: leader }} />
  if (node === undefined) return null
  return (
    <>
      <FormLink form="leader">Move to node</FormLink>
      {openForm() === 'leader' ? (
        <Panel title={`Move ${name} to another node`}>
          <Form
            action="Move queue"
            request={{ method: 'POST', path, body: { node } }}
            ctl={ctlWords('move_queue', [name, node], { vhost })}
          >
            <p class="quiet">
              The node receives a copy of the messages and then becomes the leader. Clients stay connected.
            </p>
            <ChoiceField
              label="New leader"
              apiKey="node"
              value={node}
              values={others.map((other) => [other, other] as const)}
              onChange={choose}
            />
          </Form>
        </Panel>
      ) : null}
    </>
  )
}
