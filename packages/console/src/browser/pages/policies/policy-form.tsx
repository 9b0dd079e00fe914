/** Adds, edits and deletes a policy, with a preview of its effect on each queue and exchange. */

import type { Policy, PolicyEffects } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { checkedDeleteStep, confirmAction } from '../../parts/confirmation.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { argumentTable, rowsOf } from '../../parts/form/argument-values.ts'
import { FormProblems } from '../../parts/form/field-problems.tsx'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, Panel, replaceWarning } from '../../parts/form/form.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import { Name } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { apiPath } from '../../state/api.ts'
import { usePreview } from '../../state/preview.ts'
import { counted } from '../../text/amounts.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import { OPERATOR_KEYS, POLICY_KEYS } from './known-arguments.ts'

export type PolicyKind = 'policies' | 'operator-policies'

const TARGETS = [
  ['queues', 'queues'],
  ['exchanges', 'exchanges'],
  ['all', 'queues and exchanges'],
  ['classic_queues', 'classic queues'],
  ['quorum_queues', 'quorum queues'],
  ['streams', 'streams'],
] as const

const KEYS = { policies: POLICY_KEYS, 'operator-policies': OPERATOR_KEYS }

interface PolicyFormProps {
  readonly kind: PolicyKind
  /** Undefined when adding a policy. */
  readonly policy: Policy | undefined
}

export function PolicyForm({ kind, policy }: PolicyFormProps): JSX.Element {
  const isOperators = kind === 'operator-policies'
  const [vhost, setVhost] = useVhost()
  const [name, setName] = useState(policy?.name ?? '')
  const [pattern, setPattern] = useState(policy?.pattern ?? '')
  const [target, setTarget] = useState<(typeof TARGETS)[number][0]>(policy?.['apply-to'] ?? 'queues')
  const [priority, setPriority] = useState(String(policy?.priority ?? 0))
  const [rows, setRows] = useState(() => rowsOf(policy?.definition, POLICY_KEYS))
  const where = policy?.vhost ?? vhost
  const table = argumentTable(rows)
  const definition = table.ok ? table.table : {}
  const body = { pattern, definition, priority: Number(priority), 'apply-to': target }
  const problem = !table.ok
    ? table.problem
    : rows.length === 0
      ? 'Add at least one key to the definition.'
      : /^-?\d+$/.test(priority)
        ? undefined
        : { field: 'priority', text: 'The priority must be a whole number.' }
  const previewed = { ...body, name, operator: isOperators }
  const options = { vhost: where, priority, 'apply-to': target }
  return (
    <Panel title={policy === undefined ? 'Add a policy' : `Edit ${policy.name}`}>
      <Form
        action={policy === undefined ? 'Add policy' : 'Save policy'}
        request={{ method: 'PUT', path: apiPath(kind, where, name), body }}
        ctl={ctlWords(
          isOperators ? 'set_operator_policy' : 'set_policy',
          [name, pattern, exactText(definition)],
          options,
        )}
        problem={problem}
        confirmation={() => (policy === undefined ? replaceWarning('policy', name, apiPath(kind, where)) : undefined)}
        effectsDialog={{ title: `Apply policy ${name}?`, vhost: where, typed: name, button: 'Apply policy' }}
      >
        {policy === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" field="name" value={name} onChange={setName} isRequired isTrimmed />
          </>
        ) : null}
        <TextField
          label="Pattern"
          apiKey="pattern"
          help="A regular expression. ^orders\. matches names that start with “orders.”. An empty pattern matches every name."
          value={pattern}
          onChange={setPattern}
          isCode
        />
        {isOperators ? null : (
          <ChoiceField label="Apply to" apiKey="apply-to" value={target} values={TARGETS} onChange={setTarget} />
        )}
        <TextField
          label="Priority"
          apiKey="priority"
          help="If several policies match, the one with the highest priority applies."
          value={priority}
          onChange={setPriority}
          isTrimmed
        />
        <ArgumentEditor legend="Definition" known={KEYS[kind]} type={target} rows={rows} onChange={setRows} />
        <PolicyPreview vhost={where} policy={problem === undefined ? previewed : undefined} />
      </Form>
    </Panel>
  )
}

export function confirmDeletePolicy(kind: PolicyKind, { vhost, name }: Policy, onDone?: () => void): void {
  confirmAction({
    title: `Delete policy ${name}?`,
    vhost,
    typed: name,
    button: 'Delete policy',
    steps: [checkedDeleteStep(name, apiPath(kind, vhost, name))],
    onSuccess: () => onDone?.(),
  })
}

const SHOWN_MAX = 50

/** `policy` is undefined while the form is invalid. */
function PolicyPreview({ vhost, policy }: { readonly vhost: string; readonly policy: unknown }): JSX.Element | null {
  const { value, error } = usePreview<PolicyEffects>(
    policy === undefined ? undefined : apiPath('policy-preview', vhost),
    policy,
  )
  // After a refused submit, the form shows the same error beside its field.
  const isShownByForm = useContext(FormProblems).problems.length > 0
  if (error?.status === 400 && !isShownByForm) return <Notice tone="fair" title={error.message} />
  if (value === undefined) return null
  const { items, total, changed = total, overlapping_policies: overlapping = [] } = value
  return (
    <section class="preview" aria-label="Policy preview" aria-live="polite">
      <h3>
        {changed === 0 ? 'No existing queue or exchange will change.' : `${counted(changed, 'object')} will change`}
      </h3>
      {total === changed ? null : (
        <p class="quiet">The policy still applies to {counted(total - changed, 'object')} with the same definition.</p>
      )}
      {overlapping.length === 0 ? null : (
        <Notice tone="fair" title={`Overlaps with ${overlapping.join(', ')} at the same priority.`}>
          The first policy by name applies. Give the policies different priorities.
        </Notice>
      )}
      <ul>
        {items.slice(0, Math.min(changed, SHOWN_MAX)).map(({ object, before, after, effects }) => (
          <li key={`${object.kind} ${object.name}`}>
            <b>
              <Name text={object.name} />
            </b>{' '}
            {effects.length === 0 ? null : <span class="effect">{effects.join('; ')}</span>}
            <small class="quiet">
              <Name text={`${rules(before)} → ${rules(after)}`} />
            </small>
          </li>
        ))}
      </ul>
      {changed > SHOWN_MAX ? <p class="quiet">and {counted(changed - SHOWN_MAX, 'more', 'more')}</p> : null}
    </section>
  )
}

function rules({ policy, definition }: PolicyEffects['items'][number]['before']): string {
  return policy === null ? 'no policy' : `${policy} ${exactText(definition)}`
}
