/** Changes the name, type or arguments of an existing queue. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { ArgumentEditor } from '../../../parts/form/argument-editor.tsx'
import { rowsOf } from '../../../parts/form/argument-values.ts'
import { CheckField, ChoiceField, TextField } from '../../../parts/form/fields.tsx'
import { Form } from '../../../parts/form/form.tsx'
import { Panel } from '../../../parts/form/panel.tsx'
import { Notice } from '../../../parts/notice.tsx'
import { go } from '../../../state/address-bar.ts'
import { apiPath } from '../../../state/api.ts'
import type { Policy, Queue } from '../../../state/api-types.ts'
import { useLive } from '../../../state/live.ts'
import { hashOf } from '../../../text/address.ts'
import { QUEUE_ARGUMENTS, QUEUE_TYPES } from '../../policies/known-arguments.ts'
import { type Draft, queueChange } from './queue-change.ts'

/** Renaming needs the configure, write and read permissions on the old and the new name. */
export function ChangeForm({ queue, mayRename }: { readonly queue: Queue; readonly mayRename: boolean }): JSX.Element {
  const { vhost, name } = queue
  const [before] = useState(() => draftOf(queue))
  const [draft, setDraft] = useState(before)
  const set = (part: Partial<Draft>): void => setDraft((last) => ({ ...last, ...part }))
  const policies = [
    ...(useLive<readonly Policy[]>(apiPath('policies', vhost), false).value ?? []),
    ...(useLive<readonly Policy[]>(apiPath('operator-policies', vhost), false).value ?? []),
  ]
  const { body, ctl, problem, losses } = queueChange(queue, { before, draft, policies })
  const confirmation = { title: `Change queue ${name}?`, vhost, lines: losses, typed: name, button: 'Save queue' }
  return (
    <Panel title={`Edit ${name}`}>
      <Form
        action="Save queue"
        request={{ method: 'POST', path: apiPath('queues', vhost, name, 'change'), body }}
        ctl={ctl}
        problem={problem}
        confirmation={() => (losses.length === 0 ? undefined : confirmation)}
        onDone={() => go(hashOf(['queues', vhost, draft.name]))}
      >
        <p class="quiet">The queue keeps its messages, bindings and consumers. Clients do not need to reconnect.</p>
        {mayRename ? (
          <TextField
            label="Name"
            help="The old name remains as an alias. Policies match the new name, and you need all three permissions on it."
            value={draft.name}
            onChange={(text) => set({ name: text })}
            isRequired
          />
        ) : null}
        <ChoiceField<string>
          label="Type"
          apiKey="x-queue-type"
          value={draft.type}
          values={QUEUE_TYPES}
          onChange={(type) => set({ type })}
        />
        <ArgumentEditor
          legend="Arguments"
          known={QUEUE_ARGUMENTS}
          rows={draft.rows}
          onChange={(rows) => set({ rows })}
        />
        <CheckField
          label="Forget former names and arguments"
          apiKey="forget"
          help="Clients that use a former name, or declare the queue with former arguments, will no longer reach it."
          value={draft.forgets}
          onChange={(forgets) => set({ forgets })}
        />
        {losses.map((loss) => (
          <Notice key={loss} tone="fair" title={`${loss}.`} />
        ))}
      </Form>
    </Panel>
  )
}

function draftOf({ name, type = 'classic', arguments: table }: Queue): Draft {
  const rows = rowsOf(table, QUEUE_ARGUMENTS, /^x-queue-type$/)
  return { name, type, rows, forgets: false }
}
