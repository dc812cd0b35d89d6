/** True in `npm test -- --all` and `npm test -- --slow`. Otherwise a test with many similar cases runs only a sample. */
export const isThorough = process.env['TEST_ALL'] === '1'

/** The options of a test that `npm test` skips. A quicker test of the same kind must remain. */
export const onlyThorough = { skip: isThorough ? false : 'runs in `npm test -- --all`' }
