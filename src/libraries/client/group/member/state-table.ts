/**
 * A state machine as a table with one function for every state and event. A missing function does not compile. States
 * and events are maps from their `kind`, so that each function has the exact types.
 */
export type DecisionTable<States, Events, Inputs, Step> = {
  readonly [S in keyof States]: DecisionRow<States[S], Events, Inputs, Step>;
};

/** States or events by their kind. `Fields` has the fields of each besides `kind` and `Common`. */
export type ByKind<Fields, Common = unknown> = {
  readonly [Kind in keyof Fields]: { readonly kind: Kind } & Common & Readonly<Fields[Kind]>;
};

/** The functions of one state. */
export type DecisionRow<State, Events, Inputs, Step> = {
  readonly [E in keyof Events]: (state: State, event: Events[E], inputs: Inputs) => Step;
};

/** Calls the function for this state and event. */
export function decideBy<States, Events, Inputs, Step, S extends keyof States>(
  table: DecisionTable<States, Events, Inputs, Step>,
  state: States[S] & { readonly kind: S },
  event: Events[keyof Events] & { readonly kind: keyof Events },
  inputs: Inputs,
): Step {
  const row: DecisionRow<States[S], Events, Inputs, Step> = table[state.kind];
  return decideInRow(row, state, event.kind, event, inputs);
}

function decideInRow<State, Events, Inputs, Step, E extends keyof Events>(
  row: DecisionRow<State, Events, Inputs, Step>,
  state: State,
  kind: E,
  event: Events[E],
  inputs: Inputs,
): Step {
  return row[kind](state, event, inputs);
}

/** Keeps the state and does nothing. */
export function stay<const State>(state: State): { state: State; effects: [] } {
  return { state, effects: [] };
}

/** The same state with changed data. */
export function withData<State extends { readonly data: object }>(
  state: State,
  changes: Partial<State["data"]>,
): State {
  return { ...state, data: { ...state.data, ...changes } };
}

/**
 * Functions that keep the state and do nothing, for the events that a state ignores. They have to be listed, so that a
 * row without a function for some event does not compile.
 */
export function ignore<Name extends string>(
  ...events: readonly Name[]
): Readonly<Record<Name, typeof stay>> {
  return Object.fromEntries(events.map((event) => [event, stay])) as Record<Name, typeof stay>;
}
