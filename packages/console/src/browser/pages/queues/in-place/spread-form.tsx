/** A backlog that has to stay in order by key is shared by more consumers, and is one line again afterwards. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { closeForm, FormLink, openForm, Panel } from '../../../parts/form/panel.tsx'
import { apiPath } from '../../../state/api.ts'
import { useLive } from '../../../state/live.ts'
import type { Queue } from '../../../state/shapes.ts'

const KEYS = [
  ['header', 'the same value in a header'],
  ['routing-key', 'the same routing key'],
] as const

/** The way to spread it, or to join it, with its form; nothing for a queue that can be neither. */
export function Spreading({ queue }: { readonly queue: Queue }): JSX.Element | null {
  const { vhost, name, arguments: table = {} } = queue
  const hasGroups = 'x-message-group-key' in table
  const known = useLive<{ readonly spread: boolean }>(hasGroups ? apiPath('queues', vhost, name, 'spread') : undefined)
  if (hasGroups ? known.value?.spread !== true : 'x-max-priority' in table) return null
  return hasGroups ? (
    <>
      <FormLink form="join">Join</FormLink>
      {openForm() === 'join' ? <JoinForm queue={queue} /> : null}
    </>
  ) : (
    <>
      <FormLink form="spread">Spread</FormLink>
      {openForm() === 'spread' ? <SpreadForm queue={queue} /> : null}
    </>
  )
}

function SpreadForm({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  const [key, setKey] = useState<(typeof KEYS)[number][0]>('header')
  const [header, setHeader] = useState('')
  const by = key === 'header' ? `header:${header}` : key
  return (
    <Panel title={`Spread ${name}`}>
      <Form
        action="Spread queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'spread'), body: { by } }}
        ctl={['spread_queue', '-p', vhost, name, '--by', by]}
        onDone={closeForm}
      >
        <p class="quiet">
          For a backlog that one consumer cannot work off: any number share it, and what belongs together is at one of
          them at a time. No message is moved. Then start more consumers on this queue.
        </p>
        <ChoiceField label="In order stays what has" value={key} values={KEYS} onChange={setKey} />
        {key === 'header' ? (
          <TextField
            label="Header"
            help="messages without it go to anybody"
            value={header}
            onChange={setHeader}
            isRequired
          />
        ) : null}
      </Form>
    </Panel>
  )
}

function JoinForm({ queue: { vhost, name } }: { readonly queue: Queue }): JSX.Element {
  return (
    <Panel title={`Join ${name}`}>
      <Form
        action="Join queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'join') }}
        ctl={['join_queue', '-p', vhost, name]}
        onDone={closeForm}
      >
        <p class="quiet">
          It is one line again, with a single active consumer if it had that before. It gives out nothing more until
          what its consumers hold is settled, so that the order holds.
        </p>
      </Form>
    </Panel>
  )
}
