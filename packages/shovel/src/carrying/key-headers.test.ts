import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { contentFrames } from '../../test-support/peers/basic-peer.ts'
import { mayHaveInvalidKeyHeader } from './key-headers.ts'

test.each([{ CC: ['key'] }, { BCC: ['key'] }, { AC: 1 }, { CA: 1 }, { ACC: 1 }, { ABCC: 1 }])(
  'the headers %j need not be decoded',
  (headers) => {
    const frame = contentFrames({ body: '', properties: { headers: plainToTable(headers) } })
    expect(mayHaveInvalidKeyHeader(frame, 0, frame.length)).toBe(false)
  },
)
