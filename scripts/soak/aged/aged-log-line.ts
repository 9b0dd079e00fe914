/** An aged node prints this text and a queue's name when that queue has continued in its next range of indexes. */
export const RANGE_PASSED = 'passed the end of a range: '
