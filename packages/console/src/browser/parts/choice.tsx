import type { JSX } from 'preact'
import { address, changeQuery } from '../state/address-bar.ts'

export function Options({ values }: { readonly values: readonly (readonly [string, string])[] }): JSX.Element {
  return (
    <>
      {values.map(([value, text]) => (
        <option key={value} value={value}>
          {text}
        </option>
      ))}
    </>
  )
}

/** A select whose value is stored in a query parameter. */
export function AddressChoice({
  name,
  label,
  values,
  preset,
}: {
  name: string
  label: string
  values: readonly (readonly [string, string])[]
  preset: string
}) {
  return (
    <label class="choice">
      <span class="unseen">{label}</span>
      <select
        value={values.find(([value]) => value === address.value.query[name])?.[0] ?? preset}
        onChange={({ currentTarget: { value } }) =>
          changeQuery({ [name]: value === preset ? undefined : value, page: undefined }, true)
        }
      >
        <Options values={values} />
      </select>
    </label>
  )
}
