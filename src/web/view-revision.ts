import { createContext } from 'preact'

/** The log index at which the view was opened. What was written later, the user may not have seen. */
export const ViewRevision = createContext(Infinity)
