import { expect, test } from 'vitest'
import { HttpError } from '../http/http-error.ts'
import { DAY_MS, HOUR_MS, Rates } from './rates.ts'

const rate = (rates: Rates, publish: number) =>
  rates.of('q', { publish }).details({ publish }, 'msg_rates')['publish_details']

test('the first rate is known after one second, and the next one five seconds later', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  rate(rates, 100)
  nowMs = 1_000
  expect(rate(rates, 120)).toEqual({ rate: 20 })
  nowMs = 5_999
  expect(rate(rates, 269)).toEqual({ rate: 20 })
  nowMs = 6_000
  expect(rate(rates, 270)).toEqual({ rate: 30 })
})

test('a rate is the growth between two samples, and stays until the next', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  expect(rate(rates, 100)).toEqual({ rate: 0 })
  nowMs = 999
  expect(rate(rates, 900)).toEqual({ rate: 0 })
  nowMs = 10_000
  expect(rate(rates, 1_100)).toEqual({ rate: 100 })
  nowMs = 11_000
  expect(rate(rates, 9_000)).toEqual({ rate: 100 })
})

test('who asks for it gets null, not zero, until there is a second look', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  const query = new URLSearchParams('unknown_rates=null')
  const details = () => rates.of('q', { publish: 7 }, query).details({ publish: 7 }, 'msg_rates')['publish_details']
  expect(details()).toEqual({ rate: null })
  nowMs = 5_000
  expect(details()).toEqual({ rate: 0 })
})

test('a count of messages that has begun anew has no rate below zero', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  rate(rates, 900)
  nowMs = 5_000
  expect(rate(rates, 10)).toEqual({ rate: 0 })
  nowMs = 10_000
  expect(rate(rates, 60)).toEqual({ rate: 10 })
})

test('history has the newest sample first, as far back as somebody has looked', () => {
  let nowMs = 100_000
  const rates = new Rates(() => nowMs)
  const query = new URLSearchParams('msg_rates_age=60&msg_rates_incr=5')
  for (const publish of [0, 10, 30]) {
    rates.of('q', { publish })
    nowMs += 5_000
  }
  expect(rates.of('q', { publish: 30 }, query).details({ publish: 30 }, 'msg_rates')).toEqual({
    publish: 30,
    publish_details: {
      rate: 0,
      avg: 17.5,
      avg_rate: 2,
      samples: [
        { sample: 30, timestamp: 115_000 },
        { sample: 30, timestamp: 110_000 },
        { sample: 10, timestamp: 105_000 },
        { sample: 0, timestamp: 100_000 },
      ],
    },
  })
})

test('what came while nobody looked is spread over that time, and no peak at its end', () => {
  let nowMs = 100_000
  const rates = new Rates(() => nowMs)
  rates.of('q', { publish: 0 })
  nowMs = 120_000
  const query = new URLSearchParams('msg_rates_age=20&msg_rates_incr=5')
  expect(rates.of('q', { publish: 400 }, query).details({ publish: 400 }, 'msg_rates')).toMatchObject({
    publish_details: { rate: 20, samples: [400, 300, 200, 100, 0].map((sample) => ({ sample })) },
  })
})

test('what is kept of a counter that is asked for all day does not grow', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  for (let i = 0; i < 10_000; i += 1) {
    nowMs += 5_000
    rates.of('q', { publish: i })
  }
  const query = new URLSearchParams('msg_rates_age=5000&msg_rates_incr=5')
  const { publish_details: details } = rates.of('q', { publish: 1 }, query).details({ publish: 1 }, 'msg_rates')
  expect((details as { readonly samples: readonly unknown[] }).samples.length).toBeLessThan(125)
})

test.each(['age=60&msg_rates_incr=0', 'age=999999&msg_rates_incr=1'])('a range of %s is refused', (text) => {
  const query = new URLSearchParams(`msg_rates_${text}`)
  expect(() => new Rates(() => 0).of('q', {}, query).details({}, 'msg_rates')).toThrow(HttpError)
})

test('what is no number asks for no history (RabbitMQ)', () => {
  const query = new URLSearchParams('msg_rates_age=x&msg_rates_incr=5')
  expect(new Rates(() => 0).of('q', { ack: 1 }, query).details({ ack: 1 }, 'msg_rates')).toEqual({
    ack: 1,
    ack_details: { rate: 0 },
  })
})

test('a day of history is thinned, and still gives the right rate at every age', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  for (; nowMs < 26 * HOUR_MS; nowMs += 5_007) rates.record('cluster', { publish: nowMs / 10 }, DAY_MS)
  const samplesOf = (age: number, step: number) => {
    const query = new URLSearchParams(`msg_rates_age=${age}&msg_rates_incr=${step}`)
    const counters = { publish: nowMs / 10 }
    const details = rates.of('cluster', counters, query).details(counters, 'msg_rates')['publish_details']
    return (details as { readonly samples: readonly { readonly sample: number; readonly timestamp: number }[] }).samples
  }
  for (const [age, step] of [
    [600, 5],
    [3_600, 60],
    [86_100, 300],
  ] as const) {
    const samples = samplesOf(age, step)
    expect(samples).toHaveLength(age / step + 1)
    expect(samples.filter(({ sample, timestamp }) => sample !== timestamp / 10)).toEqual([])
  }
  expect(samplesOf(2 * 86_400, 300).length).toBeLessThan(291)
})

test('a burst after a long idle period is not spread over that period', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  for (; nowMs <= 1_800_000; nowMs += 5_000) rates.record('q', { messages: 0 }, HOUR_MS)
  for (; nowMs <= 3_000_000; nowMs += 5_000) rates.record('q', { messages: 900 }, HOUR_MS)
  const query = new URLSearchParams('lengths_age=3000&lengths_incr=600')
  expect(rates.of('q', { messages: 900 }, query).details({ messages: 900 }, 'lengths')).toMatchObject({
    messages_details: { rate: 0, samples: [900, 900, 0, 0, 0, 0].map((sample) => ({ sample })) },
  })
})

test('rates continue after the clock steps back', () => {
  let nowMs = DAY_MS
  const rates = new Rates(() => nowMs)
  rate(rates, 0)
  nowMs += 5_000
  expect(rate(rates, 500)).toEqual({ rate: 100 })
  nowMs -= HOUR_MS
  expect(rate(rates, 500)).toEqual({ rate: 100 })
  nowMs += 5_000
  expect(rate(rates, 550)).toEqual({ rate: 10 })
})

test('partial counters cause no false peak', () => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  rate(rates, 1_000)
  nowMs = 5_000
  rates.of('q', { publish: 300 }, undefined, true)
  nowMs = 10_000
  expect(rate(rates, 1_100)).toEqual({ rate: 10 })
})

test.each([
  ['has changed', 900, 1],
  ['is the same', 100, 6],
])('the history of a counter that %s after five minutes without a sample', (_, publish, length) => {
  let nowMs = 0
  const rates = new Rates(() => nowMs)
  rate(rates, 100)
  nowMs = 300_000
  const query = new URLSearchParams('msg_rates_age=600&msg_rates_incr=60')
  const { publish_details: details } = rates.of('q', { publish }, query).details({ publish }, 'msg_rates')
  expect(details.samples).toHaveLength(length)
})
