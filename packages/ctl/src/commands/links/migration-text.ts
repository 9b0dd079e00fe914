/** What the steps of `migrate` say to people. */
import type { Json } from '@warren/rpc/client'
import { type Facts, factList, factNumber, factsBelow, isFacts } from '../../output/facts.ts'
import { type ListShape, listWriter } from '../../output/list-writer.ts'

const EXIT_BAD_DATA = 65
const EXIT_UNAVAILABLE = 69
const SIDES = { here: 'here', there: 'to the RabbitMQ' } as const

/** Something is missing; something is in the way, or a side does not count. */
export function migrationExitCode(value: Json | undefined): number {
  if (!isFacts(value)) return 0
  if (factList(value, 'missing').length > 0) return EXIT_BAD_DATA
  const isOpen = factList(value, 'unknown').length > 0 || obstaclesOf(value).length > 0
  return isOpen ? EXIT_UNAVAILABLE : 0
}

export function migrationText(value: Json): string {
  if (!isFacts(value)) return ''
  if (value['totals'] !== undefined) return proofText(value)
  if (value['left'] !== undefined) return statusText(value)
  const { plan, queues, goal, defined } = value
  const isDone = goal !== undefined || typeof defined === 'number'
  if (isFacts(plan) && (obstaclesOf(value).length > 0 || !isDone)) return planText(plan, value)
  if (isFacts(plan)) return defined === undefined ? startedText(plan, value) : definedText(plan, value)
  const { carried } = value
  const proof = typeof carried === 'number' ? `${carried} messages were carried, and none is missing.\n` : ''
  return `The migration is over. Queues that are ${goal === 'here' ? 'here' : 'on the RabbitMQ'} alone now: ${queues}\n${proof}`
}

function obstaclesOf(value: Facts): readonly Json[] {
  return factList(factsBelow(value, 'plan'), 'obstacles')
}

/** `defined`: of a file, which has no messages and no address. */
function planText(plan: Facts, { defined, goal }: Facts): string {
  const obstacles = factList(plan, 'obstacles')
  const isFile = defined !== undefined
  const columns = isFile ? ['what', 'count', 'becomes'] : ['what', 'count', 'messages', 'becomes']
  const start = isFile ? 'ctl migrate start with the same file takes them over' : 'ctl migrate start begins'
  return [
    isFile ? 'Definitions of ' : '',
    `RabbitMQ ${plan['version']}`,
    plan['cluster'] === '' ? '' : `, cluster ${plan['cluster']}`,
    isFile ? '\n' : `, at ${plan['from']}\n`,
    table(columns, factList(plan, 'kinds').filter(isFacts)),
    differencesText(plan, goal === 'there' ? 'there' : 'here'),
    obstacles.length === 0 ? `Nothing stands in the way: ${start}.\n` : 'In the way, and nothing was changed:\n',
    ...obstacles.map((text) => `  ${text}\n`),
  ].join('')
}

function differencesText(plan: Facts, where: string): string {
  const rows = factList(plan, 'differences')
    .filter(isFacts)
    .map((one): Facts => {
      const outcome = one['isLeftOut'] === true ? 'left out' : 'changed'
      return { ...one, what: `${one['kind']} ${one['name']}`, outcome }
    })
  return rows.length === 0 ? '' : `What is other ${where}:\n${table(['what', 'vhost', 'outcome', 'means'], rows)}`
}

function startedText(plan: Facts, { queues, goal }: Facts): string {
  const isHere = goal === 'here'
  return [
    `Queues on both sides: ${queues}. Their messages go where their consumers are.\n`,
    isHere ? leftOutText(plan) : differencesText(plan, 'there'),
    `Move clients ${isHere ? 'here' : 'back'} now, in any order; ctl migrate status shows who is left.\n`,
  ].join('')
}

function definedText(plan: Facts, { defined }: Facts): string {
  return [
    `Queues that are here as in the file: ${defined}, with all that goes with them. A file has no messages.\n`,
    leftOutText(plan),
  ].join('')
}

function leftOutText(plan: Facts): string {
  const leftOut = factList(plan, 'differences').filter((one) => isFacts(one) && one['isLeftOut'] === true)
  const were = leftOut.length === 1 ? 'definition was' : 'definitions were'
  return leftOut.length === 0 ? '' : `${leftOut.length} ${were} left out: ctl migrate plan names what.\n`
}

function statusText(status: Facts): string {
  const queues = factList(status, 'queues').filter(isFacts)
  const busy = queues.filter((queue) => {
    return ['messages_there', 'messages_here', 'consumers_there', 'problem'].some((name) => Boolean(queue[name]))
  })
  const rows = busy.map((queue): Facts => ({ ...queue, to: queue['to'] ?? 'not carried' }))
  const columns = ['vhost', 'name', 'to', 'messages_there', 'messages_here', 'consumers_there', 'consumers_here']
  const problems = rows.some((row) => typeof row['problem'] === 'string') ? ['problem'] : []
  const left = factList(status, 'left')
  return [
    `Since ${timeText(status)} messages and clients move ${SIDES[goalOf(status)]}; "there" is ${status['from']}\n`,
    rows.length === 0 ? '' : table([...columns, 'published_there', ...problems], rows),
    busy.length === queues.length ? '' : `Empty, with no client there: ${queues.length - busy.length}\n`,
    left.length === 0 ? 'Nothing is left: ctl migrate finish ends it.\n' : 'Left:\n',
    ...left.map((text) => `  ${text}\n`),
  ].join('')
}

function proofText(proof: Facts): string {
  const totals = factsBelow(proof, 'totals')
  const number = (name: string): string => factNumber(totals, name).toLocaleString('en')
  const listed = (title: string, name: string): string => {
    const texts = factList(proof, name)
    return texts.length === 0 ? '' : `${title}\n${texts.map((text) => `  ${text}\n`).join('')}`
  }
  const taken = factNumber(totals, 'sought') - factNumber(totals, 'found')
  const [missing, unknown] = [factList(proof, 'missing').length, factList(proof, 'unknown').length]
  return [
    `Counted since ${timeText(proof)}; "there" is ${proof['from']}\n`,
    `Carried here:  ${number('carried_here')} messages\n`,
    `Carried there: ${number('carried_there')} messages\n`,
    `Under way:     ${number('under_way')}\n`,
    `Come twice:    ${number('twice')} at most\n`,
    `Waiting now:   ${number('messages_here')} here, ${number('messages_there')} there\n`,
    factNumber(totals, 'sought') === 0
      ? ''
      : `By content:    ${number('found')} of ${number('sought')} messages that were looked for lie here as they left; ${taken.toLocaleString('en')} have been taken since\n`,
    listed('Missing:', 'missing'),
    listed('Cannot be told:', 'unknown'),
    missing + unknown === 0 ? 'Nothing is missing: all that was carried has come.\n' : '',
    listed('Left to do:', 'left'),
  ].join('')
}

function goalOf({ goal }: Facts): keyof typeof SIDES {
  return goal === 'here' ? 'here' : 'there'
}

function timeText({ since }: Facts): string {
  return `${new Date(Number(since)).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

function table(columns: readonly string[], rows: readonly Facts[]): string {
  let text = ''
  const shape: ListShape = { columns, kinds: {}, hasHeader: true }
  const writer = listWriter('pretty_table', shape, (part) => {
    text += part
  })
  for (const row of rows) writer.row(row)
  writer.end()
  return text
}
