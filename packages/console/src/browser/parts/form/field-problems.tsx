/** Shows each problem of a form beside the field that it names. The form shows the others above its button. */
import type { Problem } from '@warren/operations/types'
import { createContext, type JSX } from 'preact'
import { useContext, useLayoutEffect, useRef } from 'preact/hooks'
import { Name } from '../name.tsx'

interface FormProblems {
  readonly problems: readonly Problem[]
  /** The fields that are on the screen. */
  readonly fields: Set<string>
}

export const FormProblems = createContext<FormProblems>({ problems: [], fields: new Set() })

/** The text to show beside the field, if any. */
export function useFieldProblem(field: string | undefined): string | undefined {
  const { problems, fields } = useContext(FormProblems)
  useLayoutEffect(() => {
    if (field === undefined) return undefined
    fields.add(field)
    return () => void fields.delete(field)
  }, [field])
  const own = problems.filter((problem) => field !== undefined && problem.field === field)
  return own.length === 0 ? undefined : own.map(({ text }) => text).join(' ')
}

export function FieldProblem({ text }: { readonly text: string | undefined }): JSX.Element | null {
  const note = useRef<HTMLElement>(null)
  // The first field with a problem may have been scrolled out of view.
  useLayoutEffect(
    () => note.current?.closest('form')?.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus(),
    [text],
  )
  return text === undefined ? null : (
    <small ref={note} class="problem" role="alert">
      <Name text={text} />
    </small>
  )
}
