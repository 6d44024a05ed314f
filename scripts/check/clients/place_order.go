// Places an order with a client that openapi-generator made; for scripts/check/clients-check.sh.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"shop"
)

// An EAN, which needs more than 32 bits.
const item = 4006381333931

func order(quantity int64) shop.CreateOrder {
	line := shop.NewCreateOrderLine(quantity)
	line.SetItem(item)
	line.SetExpectedPriceCents(1250)
	order := shop.NewCreateOrder([]shop.CreateOrderLine{*line})
	order.SetCustomer("ada")
	return *order
}

func expect(holds bool, what string) {
	if !holds {
		log.Fatal("not true: ", what)
	}
}

func main() {
	configuration := shop.NewConfiguration()
	configuration.Servers = shop.ServerConfigurations{{URL: os.Args[1]}}
	client := shop.NewAPIClient(configuration)
	ctx := context.Background()

	pen := shop.NewPutItem(1250, "Pen", "Go")
	pen.SetStock(5)
	_, _, err := client.ItemsAPI.PutItem(ctx, item).PutItem(*pen).Execute()
	expect(err == nil, fmt.Sprint("the item is created: ", err))

	key := fmt.Sprint("go-", time.Now().UnixNano())
	place := client.OrdersAPI.PlaceOrder(ctx)
	placed, _, err := place.CreateOrder(order(2)).IdempotencyKey(key).Execute()
	expect(err == nil, fmt.Sprint("the order is placed: ", err))
	read, _, err := client.OrdersAPI.GetOrder(ctx, placed.Id).Execute()
	expect(err == nil, fmt.Sprint("the order is read: ", err))
	expect(read.TotalCents == 2500, "the total is 2500")
	expect(read.Lines[0].Item == item, "the item keeps its number")
	expect(read.PlacedAt.Year() > 2000, "the time is parsed")

	_, _, err = client.OrdersAPI.PlaceOrder(ctx).CreateOrder(order(1000)).Execute()
	var refused *shop.GenericOpenAPIError
	expect(errors.As(err, &refused), "there are not enough units")
	problem, isProblem := refused.Model().(shop.Problem)
	expect(isProblem && problem.Code == "out_of_stock", string(refused.Body()))
	fmt.Println("order", placed.Id)
}
