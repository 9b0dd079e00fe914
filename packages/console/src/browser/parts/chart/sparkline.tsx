/** A small chart of a value's recent history. */
import type { JSX } from 'preact'

const [WIDTH, HEIGHT] = [64, 18]

/** `values` are oldest first, and are drawn at equal distances. */
export function Sparkline({ values }: { readonly values: readonly number[] }): JSX.Element {
  const [first, last] = [values[0], values.at(-1)]
  if (first === undefined || last === undefined || values.length < 2) return <span class="spark quiet">–</span>
  const [lowest, highest] = [Math.min(...values), Math.max(...values)]
  const x = (index: number): number => (index / (values.length - 1)) * (WIDTH - 2) + 1
  const y = (one: number): number =>
    highest === lowest ? HEIGHT / 2 : HEIGHT - 2 - ((one - lowest) / (highest - lowest)) * (HEIGHT - 4)
  const path = values.map((value, index) => `${x(index).toFixed(1)} ${y(value).toFixed(1)}`).join('L')
  const word = last > first ? 'growing' : last < first ? 'shrinking' : 'level'
  return (
    <svg
      class={`spark ${word}`}
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={word}
    >
      <path d={`M${path}`} />
    </svg>
  )
}
