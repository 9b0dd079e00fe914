/** A time series chart with a legend that follows the pointer, and an equivalent table. */

import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { zone } from '../../state/settings.ts'
import { shortCount } from '../../text/amounts.ts'
import { At } from '../time.tsx'
import { areaOf, axisOf, type Frame, frameOf, lineOf, type Series, timeTicks, xOf, yOf } from './scale.ts'

interface ChartProps {
  readonly title: string
  /** Shown beside the title unless the pointer is over the chart. */
  readonly note?: string
  readonly series: readonly Series[]
  readonly text: (value: number) => string
}

const HEIGHT = 168
/** Space for the axis labels. The placeholder has the same height, so that the layout does not shift. */
const MARGINS = 38
const TABLE_ROWS = 12

export function Chart({ title, note, series, text }: ChartProps): JSX.Element {
  const [width, setWidth] = useState(600)
  const [pointerMs, setPointerMs] = useState<number | undefined>(undefined)
  const area = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const { current } = area
    if (current === null) return undefined
    const observer = new ResizeObserver(([entry]) =>
      setWidth(Math.max(120, Math.floor(entry?.contentRect.width ?? 600))),
    )
    observer.observe(current)
    return () => observer.disconnect()
  }, [])
  const frame = frameOf(series, { width, height: HEIGHT })
  const isEmpty = series.every(({ points }) => points.length < 2)
  const follow = (event: PointerEvent): void => {
    const { left, width: shown } = (event.currentTarget as Element).getBoundingClientRect()
    setPointerMs(frame.fromMs + ((event.clientX - left) / shown) * (frame.toMs - frame.fromMs))
  }
  return (
    <figure class="chart">
      <figcaption>
        <h3>{title}</h3>
        <span class="quiet">{pointerMs === undefined || isEmpty ? note : <At ms={pointerMs} />}</span>
        <Legend series={series} text={text} atMs={pointerMs} />
      </figcaption>
      <div ref={area} class="plot" onPointerMove={follow} onPointerLeave={() => setPointerMs(undefined)}>
        {isEmpty ? (
          <p class="quiet" style={{ height: `${HEIGHT + MARGINS}px` }}>
            Collecting samples …
          </p>
        ) : null}
        {isEmpty ? null : <Lines frame={frame} series={series} pointerMs={pointerMs} />}
      </div>
      <Numbers title={title} series={series} text={text} />
    </figure>
  )
}

function Lines({
  frame,
  series,
  pointerMs,
}: {
  frame: Frame
  series: readonly Series[]
  pointerMs: number | undefined
}) {
  const { width, height, end } = frame
  const { step } = axisOf(end)
  const offsetMs = zone.value === 'utc' ? 0 : -new Date(frame.toMs).getTimezoneOffset() * 60_000
  const marks = Array.from({ length: Math.round(end / step) + 1 }, (_, index) => index * step)
  return (
    <svg width={width} height={height + MARGINS} viewBox={`0 -16 ${width} ${height + MARGINS}`} aria-hidden="true">
      {marks.map((mark) => (
        <line key={mark} class="grid" x1={0} x2={width} y1={yOf(frame, mark)} y2={yOf(frame, mark)} />
      ))}
      {timeTicks(frame, offsetMs).map(({ atMs, label }) => (
        <g key={atMs} transform={`translate(${xOf(frame, atMs)})`}>
          <line class="grid" y2={height + 4} />
          <text class="axis time" y={height + 17}>
            {label}
          </text>
        </g>
      ))}
      <path class="area" d={areaOf(frame, series[0]?.points ?? [])} />
      {series.map(({ name, colour, points }) => (
        <path key={name} class={`line c${colour}`} d={lineOf(frame, points)} />
      ))}
      {marks.slice(1).map((mark) => (
        <text key={mark} class="axis" x={2} y={yOf(frame, mark) - 3}>
          {shortCount(mark)}
        </text>
      ))}
      {pointerMs === undefined ? null : (
        <line class="pointer" x1={xOf(frame, pointerMs)} x2={xOf(frame, pointerMs)} y1={0} y2={height} />
      )}
    </svg>
  )
}

function Legend({ series, text, atMs }: Pick<ChartProps, 'series' | 'text'> & { readonly atMs: number | undefined }) {
  return (
    <ul class="legend">
      {series.map(({ name, colour, points }) => {
        const point = atMs === undefined ? points.at(-1) : (points.findLast((one) => one.atMs <= atMs) ?? points[0])
        return (
          <li key={name}>
            <svg class="key" viewBox="0 0 18 4" aria-hidden="true">
              <path class={`line c${colour}`} d="M0 2H18" />
            </svg>
            {name} <b>{point === undefined ? '–' : text(point.value)}</b>
          </li>
        )
      })}
    </ul>
  )
}

/** The chart's data as a table, for screen readers. */
function Numbers({ title, series, text }: Pick<ChartProps, 'title' | 'series' | 'text'>) {
  const [isOpen, setOpen] = useState(false)
  const times = series[0]?.points.map(({ atMs }) => atMs) ?? []
  const every = Math.max(1, Math.ceil(times.length / TABLE_ROWS))
  const shown = isOpen ? times.filter((_, index) => (times.length - 1 - index) % every === 0).reverse() : []
  return (
    <details class="numbers" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Show as table</summary>
      <div class="scroll">
        <table>
          <caption class="unseen">{title}</caption>
          <thead>
            <tr>
              <th scope="col">Time</th>
              {series.map(({ name }) => (
                <th scope="col" key={name} class="number">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((atMs) => (
              <tr key={atMs}>
                <td>
                  <At ms={atMs} />
                </td>
                {series.map(({ name, points }) => {
                  const point = points.find((one) => one.atMs === atMs)
                  return (
                    <td key={name} class="number">
                      {point === undefined ? '–' : text(point.value)}
                    </td>
                  )
                })}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </details>
  )
}
