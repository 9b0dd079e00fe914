import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction } from '../../parts/confirmation.tsx'
import { ArgumentEditor } from '../../parts/form/argument-editor.tsx'
import { argumentTable, rowsOf } from '../../parts/form/argument-values.ts'
import { ChoiceField, TextField } from '../../parts/form/fields.tsx'
import { Form, replaceWarning, type Warning } from '../../parts/form/form.tsx'
import { closeForm, Panel } from '../../parts/form/panel.tsx'
import { useVhost, VhostField } from '../../parts/form/vhost-choice.tsx'
import { apiPath, callApi } from '../../state/api.ts'
import type { Policy } from '../../state/api-types.ts'
import { exactText } from '../../text/exact-json.ts'
import { ctlWords } from '../../text/shell.ts'
import { POLICY_KEYS } from './known-arguments.ts'
import { PolicyPreview, policyLosses } from './policy-preview.tsx'

export type PolicyKind = 'policies' | 'operator-policies'

const TARGETS = [
  ['queues', 'queues'],
  ['exchanges', 'exchanges'],
  ['all', 'queues and exchanges'],
  ['classic_queues', 'classic queues'],
  ['quorum_queues', 'quorum queues'],
  ['streams', 'streams'],
] as const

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
        : 'The priority must be a whole number.'
  const previewed = { ...body, name, operator: isOperators }
  const confirmation = async (): Promise<Warning | undefined> => {
    const replaced = policy === undefined ? await replaceWarning('policy', name, apiPath(kind, where)) : undefined
    const losses = await policyLosses(where, previewed)
    if (losses.length === 0) return replaced
    const lines = [...(replaced?.lines ?? []), ...losses]
    return { title: `Apply policy ${name}?`, vhost: where, lines, typed: name, button: 'Apply and drop messages' }
  }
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
        confirmation={confirmation}
        onDone={closeForm}
      >
        {policy === undefined ? (
          <>
            <VhostField vhost={vhost} onChange={setVhost} />
            <TextField label="Name" value={name} onChange={setName} isRequired />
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
        />
        <ArgumentEditor legend="Definition" known={POLICY_KEYS} rows={rows} onChange={setRows} />
        <PolicyPreview vhost={where} policy={problem === undefined ? previewed : undefined} />
      </Form>
    </Panel>
  )
}

export function confirmDeletePolicy(kind: PolicyKind, { vhost, name, pattern }: Policy, onDone?: () => void): void {
  confirmAction({
    title: `Delete policy ${name}?`,
    vhost,
    lines: [
      `Objects matching “${pattern}” will use the matching policy with the next highest priority, if any`,
      'Queues mirrored only by this policy will lose their mirrors',
    ],
    button: 'Delete policy',
    steps: [{ name, run: () => callApi(apiPath(kind, vhost, name), { method: 'DELETE' }) }],
    onSuccess: () => onDone?.(),
  })
}
