/** A stream program marks an update of a window with this header. It has the window's start in decimal digits, or {@link MERGED_SESSION}. */
export const WINDOW_HEADER = "moldau.streams.window";
/** The session has become part of another one. */
export const MERGED_SESSION = "merged";
