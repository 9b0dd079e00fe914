/** Controlled form fields with a label and help text. */
import type { ComponentChildren, JSX } from 'preact'
import { useId, useState } from 'preact/hooks'
import { apiPath, withQuery } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { Options } from '../choice.tsx'
import { FieldProblem, useFieldProblem } from './field-problems.tsx'

interface FieldProps {
  readonly label: string
  /** The field's name in the HTTP API, shown beside the label. */
  readonly apiKey?: string | undefined
  /** The name by which errors refer to the field. Default: `apiKey`. */
  readonly field?: string
  readonly help?: ComponentChildren
}

interface TextProps extends FieldProps {
  readonly value: string
  readonly onChange: (value: string) => void
  readonly isRequired?: boolean
  /** For a number or a new name: `onChange` receives the text without the spaces around it. */
  readonly isTrimmed?: boolean
  readonly isCode?: boolean
  readonly lines?: number
  readonly isSecret?: boolean
  readonly placeholder?: string

  /** Suggestions for autocompletion. */
  readonly known?: readonly string[]
}

export function TextField(props: TextProps): JSX.Element {
  const { label, apiKey, field = apiKey, help, value, lines, isCode, isTrimmed = false, known } = props
  const id = useId()
  const problem = useFieldProblem(field)
  // A space at the end stays on the screen, because another word may follow.
  const [typed, setTyped] = useState(value)
  const onChange = (text: string): void => {
    setTyped(text)
    props.onChange(isTrimmed ? text.trim() : text)
  }
  const common = {
    id,
    value: isTrimmed && typed.trim() === value ? typed : value,
    pattern: isTrimmed && props.isRequired === true ? '.*\\S.*' : undefined,
    'aria-invalid': problem !== undefined,
    required: props.isRequired === true,
    spellcheck: false,
    autocomplete: props.isSecret === true ? ('new-password' as const) : ('off' as const),
    placeholder: props.placeholder ?? '',
    class: isCode === true ? 'code' : '',
    'aria-describedby': help === undefined ? undefined : `${id}-help`,
  }
  return (
    <div class="field">
      <Label id={id} label={label} apiKey={apiKey} />
      {props.isSecret === true ? (
        <input {...common} type="password" onInput={(event) => onChange(event.currentTarget.value)} />
      ) : known !== undefined ? (
        <input {...common} list={`${id}-known`} onInput={(event) => onChange(event.currentTarget.value)} />
      ) : lines === undefined ? (
        <input {...common} onInput={(event) => onChange(event.currentTarget.value)} />
      ) : (
        <textarea {...common} rows={lines} onInput={(event) => onChange(event.currentTarget.value)} />
      )}
      {known === undefined ? null : (
        <datalist id={`${id}-known`}>
          {known.map((name) => (
            <option key={name} value={name} />
          ))}
        </datalist>
      )}
      <FieldProblem text={problem} />
      <Help id={`${id}-help`} help={help} />
    </div>
  )
}

function Label({ id, label, apiKey }: FieldProps & { readonly id: string }): JSX.Element {
  return (
    <span>
      <label for={id}>{label}</label> {apiKey === undefined ? null : <code class="api-key">{apiKey}</code>}
    </span>
  )
}

function Help({ id, help }: { readonly id: string; readonly help: ComponentChildren }): JSX.Element | null {
  return help === undefined ? null : (
    <small class="quiet" id={id}>
      {help}
    </small>
  )
}

interface ChoiceProps<Value extends string> extends FieldProps {
  readonly value: Value
  readonly values: readonly (readonly [value: Value, text: string])[]
  readonly onChange: (value: Value) => void
}

export function ChoiceField<Value extends string>({
  label,
  apiKey,
  field = apiKey,
  help,
  value,
  values,
  onChange,
}: ChoiceProps<Value>) {
  const id = useId()
  const problem = useFieldProblem(field)
  return (
    <div class="field">
      <Label id={id} label={label} apiKey={apiKey} />
      <select
        id={id}
        value={value}
        aria-invalid={problem !== undefined}
        aria-describedby={help === undefined ? undefined : `${id}-help`}
        // The form clears its problems on this event, and that would restore the old value before `change`.
        onInput={({ currentTarget }) => {
          const chosen = values.find(([one]) => one === currentTarget.value)
          if (chosen !== undefined) onChange(chosen[0])
        }}
      >
        <Options values={values} />
      </select>
      <FieldProblem text={problem} />
      <Help id={`${id}-help`} help={help} />
    </div>
  )
}

interface CheckProps extends FieldProps {
  readonly value: boolean
  readonly onChange: (value: boolean) => void
}

export function CheckField({ label, apiKey, help, value, onChange }: CheckProps): JSX.Element {
  const id = useId()
  return (
    <div class="check">
      <input
        id={id}
        type="checkbox"
        aria-describedby={help === undefined ? undefined : `${id}-help`}
        checked={value}
        onChange={(event) => onChange(event.currentTarget.checked)}
      />
      <div>
        <Label id={id} label={label} apiKey={apiKey} />
        <Help id={`${id}-help`} help={help} />
      </div>
    </div>
  )
}

const OFFERED_MAX = 100

/** Suggests existing queue or exchange names for a form field. */
export function useKnownNames(what: 'queues' | 'exchanges', vhost: string, typed: string): readonly string[] {
  const query = { page: 1, page_size: OFFERED_MAX, columns: 'name', name: typed }
  const found = useLive<{ readonly items: readonly { readonly name: string }[] }>(
    withQuery(apiPath(what, vhost), query),
    false,
  )
  return (found.value?.items ?? []).map(({ name }) => name).filter((name) => name !== '')
}
