/** Draws the drivers on their streets. Each glides to its newest position. */
import type { Location } from "../../topics.ts";
import { byId, setAttribute } from "./dom.ts";
import { Glide, styleOf, Surface } from "./surface.ts";

/** In the unit of the positions. The view box of the streets has the same margin. */
const CITY = { width: 1000, height: 400, margin: 25 };
const GLIDE_MS = 300;
const RADIUS = 3;

const cars = new Map<unknown, { readonly x: Glide; readonly y: Glide; isBusy: boolean }>();
const surface = new Surface(byId<HTMLCanvasElement>("map"), paint);
setAttribute("streets", "d", streets(50, 50));
setAttribute("avenues", "d", streets(250, 200));

function streets(acrossEvery: number, downEvery: number): string {
  const { width, height, margin } = CITY;
  let path = "";
  for (let x = 0; x <= width; x += acrossEvery) path += `M${x},${-margin}V${height + margin}`;
  for (let y = 0; y <= height; y += downEvery) path += `M${-margin},${y}H${width + margin}`;
  return path;
}

export function moveDrivers(drivers: ReadonlyMap<unknown, Location>): void {
  for (const name of cars.keys()) if (!drivers.has(name)) cars.delete(name);
  for (const [name, { x, y, isBusy }] of drivers) {
    const car = cars.get(name) ?? { x: new Glide(), y: new Glide(), isBusy };
    car.x.moveTo(x, GLIDE_MS);
    car.y.moveTo(y, GLIDE_MS);
    car.isBusy = isBusy;
    cars.set(name, car);
  }
  surface.redraw();
}

function paint(context: CanvasRenderingContext2D, nowMs: number): boolean {
  const { width, height, margin } = CITY;
  let isMoving = false;
  for (const { x, y, isBusy } of cars.values()) {
    const left = ((x.at(nowMs) + margin) / (width + 2 * margin)) * surface.width;
    const top = ((y.at(nowMs) + margin) / (height + 2 * margin)) * surface.height;
    context.fillStyle = styleOf(isBusy ? "--accent" : "--surface");
    context.strokeStyle = styleOf(isBusy ? "--accent" : "--muted");
    context.beginPath();
    context.arc(left, top, RADIUS, 0, 2 * Math.PI);
    context.fill();
    context.stroke();
    isMoving ||= x.isMoving(nowMs) || y.isMoving(nowMs);
  }
  return isMoving;
}
